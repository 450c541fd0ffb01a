import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import TestSupport
import Testing

@Suite("Writes")
struct WriteTests {
    private let maps = Server.configMaps
    private let hosts = Server.hosts

    @Test("Create, read, replace and delete, with the status codes of Kubernetes")
    func createsReadsReplacesAndDeletes() async throws {
        let server = try await Server()
        let created = await server.createConfigMap("a", ["k": "1"])
        #expect(created.status == 201)
        #expect(created.object.creationTimestamp == ManualClock.start)
        #expect(created.object.namespace == "default")
        #expect(!created.object.uid.isEmpty)
        #expect(await server.send("GET", maps + "/a").json == created.json)
        var changed = created.json
        changed["data", "k"] = "2"
        let replaced = await server.send("PUT", maps + "/a", changed)
        #expect(replaced.status == 200)
        #expect(replaced.json["data"] == ["k": "2"])
        #expect(replaced.object.uid == created.object.uid)
        let stale = await server.send("PUT", maps + "/a", changed)
        #expect((stale.status, stale.reason) == (409, "Conflict"))
        let deleted = await server.send("DELETE", maps + "/a")
        #expect((deleted.status, deleted.json["status"]) == (200, "Success"))
        #expect(deleted.json["details", "uid"] == .string(created.object.uid))
        let gone = await server.send("GET", maps + "/a")
        #expect((gone.status, gone.message) == (404, "configmaps \"a\" not found"))
    }

    @Test("An existing object cannot be created again, and generateName finds a free name")
    func namesAreUnique() async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        let again = await server.createConfigMap("a")
        #expect((again.status, again.reason) == (409, "AlreadyExists"))
        let body: JSONValue = ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["generateName": "x-"]]
        var names: Set<String> = []
        for _ in 0..<20 {
            let response = await server.send("POST", maps, body)
            #expect(response.status == 201)
            #expect(response.object.name.wholeMatch(of: /x-[a-z0-9]{5}/) != nil)
            names.insert(response.object.name)
        }
        #expect(names.count == 20)
    }

    @Test(
        "Invalid bodies are rejected with the reason",
        arguments: [
            (#"{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}"#, 400, "kind"),
            (#"{"apiVersion":"v2","kind":"ConfigMap","metadata":{"name":"a"}}"#, 400, "API version"),
            (#"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"other"}}"#, 400, "namespace"),
            (#"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"A_B"}}"#, 422, "metadata.name"),
            (#"{"apiVersion":"v1","kind":"ConfigMap","metadata":{}}"#, 422, "name"),
            (
                #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","resourceVersion":"5"}}"#, 400,
                "resourceVersion"
            ),
            (#"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"k":1}}"#, 422, "data"),
            (#"[]"#, 400, "object"), (#"{"#, 400, "JSON"), ("", 400, "JSON"),
        ])
    func rejectsInvalidBodies(body: String, status: Int, part: String) async throws {
        let server = try await Server()
        let response = await server.send("POST", maps, bytes: Array(body.utf8))
        #expect(response.status == status, "\(response.json)")
        #expect(response.message.contains(part), "\(part) in \(response.message)")
    }

    @Test(
        "Keys must be valid file names, and the size of all entries together is limited",
        arguments: [("a.b-c_D9", 201), ("", 422), ("a b", 422), ("..a", 422), (".", 422), (".a", 201), ("a/b", 422)])
    func validatesEntryKeysAndSize(key: String, status: Int) async throws {
        let server = try await Server()
        #expect(await server.createConfigMap("a", [key: "1"]).status == status)
        let secret: JSONValue = ["metadata": ["name": "s"], "stringData": [key: "1"]]
        #expect(await server.send("POST", Server.secrets, secret).status == status)
        #expect(await server.createConfigMap("b", ["k": String(repeating: "x", count: 1 << 20 | 1)]).status == 422)
    }

    @Test("The type of a Secret is immutable")
    func secretTypeIsImmutable() async throws {
        let server = try await Server()
        let secret: JSONValue = ["metadata": ["name": "s"], "type": "a/b"]
        #expect(await server.send("POST", Server.secrets, secret).status == 201)
        let patch: JSONValue = ["type": "c/d"]
        let response = await server.send("PATCH", Server.secrets + "/s", patch, type: "application/merge-patch+json")
        #expect((response.status, response.causes) == (422, ["type"]))
    }

    @Test("A patch cannot change the type of an object", arguments: ["kind", "apiVersion"])
    func patchKeepsType(field: String) async throws {
        let server = try await Server()
        #expect(await server.send("POST", maps, ["metadata": ["name": "a"]]).status == 201)
        let patch = JSONValue([field: "Secret"])
        #expect(await server.send("PATCH", maps + "/a", patch, type: "application/merge-patch+json").status == 400)
    }

    @Test("Only built-in kinds may omit their type")
    func onlyBuiltInKindsMayOmitType() async throws {
        let server = try await Server()
        let created = await server.send("POST", maps, ["metadata": ["name": "a"], "data": ["k": "1"]])
        #expect((created.status, created.json["kind"], created.json["apiVersion"]) == (201, "ConfigMap", "v1"))
        #expect(await server.send("POST", Server.hosts, ["metadata": ["name": "a"]]).status == 400)
        let review = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
        let spec: JSONValue = ["spec": ["resourceAttributes": ["verb": "get", "resource": "secrets"]]]
        #expect(await server.send("POST", review, spec).json["status", "allowed"] == true)
        let table = "application/json;as=Table;v=v1;g=meta.k8s.io"
        #expect(await server.send("POST", review, spec, accept: table).status == 406)
        var odd = spec
        odd["metadata", "annotations"] = ["a": 1]
        #expect(await server.send("POST", review, odd).causes == ["metadata.annotations.a"])
    }

    @Test(
        "Duplicate and unknown fields are reported together",
        arguments: [
            ("Strict", 400, []), ("Warn", 201, [#"unknown field "more""#, #"duplicate field "data.k""#]),
            ("Ignore", 201, []),
        ])
    func reportsDuplicateAndUnknownFields(validation: String, status: Int, warnings: [String]) async throws {
        let server = try await Server()
        let body = #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"k":"1","k":"2"},"more":1}"#
        let response = await server.send("POST", maps + "?fieldValidation=\(validation)", bytes: Array(body.utf8))
        #expect((response.status, response.warnings) == (status, warnings))
        if status == 201 { #expect(response.json["data"] == ["k": "2"]) }
        let expected = #"strict decoding error: unknown field "more", duplicate field "data.k""#
        if status == 400 { #expect(response.message.contains(expected)) }
    }

    @Test("YAML is parsed by an injected function, after authorization; without one, the status is 415")
    func parsesYAMLAfterAuthorization() async throws {
        let plain = try await Server()
        let api = APIServer(
            .init(
                registry: .hub, authorizer: MastersAuthorizer(), version: "1",
                readYAML: { text in
                    guard text == "a map" else { throw StatusError(.badRequest, "line 1") }
                    return configMap("a")
                }), store: plain.store, clock: plain.clock, random: CountedRandom())
        let server = Server(api: api, of: plain)
        let apply = maps + "/a?fieldManager=m"
        for (method, path, type) in [
            ("POST", maps, "application/yaml"), ("PATCH", apply, "application/apply-patch+yaml"),
        ] {
            let body = Array("a map".utf8)
            #expect(await plain.send(method, path, bytes: body, type: type).status == 415)
            #expect(await server.send(method, path, bytes: body, type: type).object.name == "a")
            let wrong = await server.send(method, path, bytes: Array("b".utf8), type: type)
            #expect(wrong.status == 400 && wrong.message.contains("line 1"))
            for path in [
                path, path.replacing("api/v1", with: "apis/events.k8s.io/v1").replacing("configmaps", with: "events"),
            ] {
                let rejected = await server.send(method, path, bytes: Array("b".utf8), type: type, as: .anonymous)
                #expect(rejected.status == 403)
            }
        }
        let operation = await server.send("GET", "/openapi/v3/api/v1").json["paths", "/api/v1/namespaces", "post"]
        #expect(operation?["requestBody", "content", "application/yaml"] != nil)
    }

    @Test("Unsupported request formats get 415, unsupported response formats 406")
    func rejectsUnsupportedMediaTypes() async throws {
        let server = try await Server()
        #expect(await server.send("POST", maps, configMap("a"), type: "text/plain").status == 415)
        #expect(await server.send("GET", hosts, accept: "application/vnd.kubernetes.protobuf").status == 406)
        #expect(await server.send("POST", maps, configMap("b"), accept: "text/html").status == 406)
        #expect(await server.send("GET", maps + "/b").status == 404)
        #expect(await server.send("GET", maps, accept: "application/vnd.kubernetes.protobuf, */*").status == 200)
        #expect(await server.send("PATCH", maps + "/a", [:], type: "application/json").status == 415)
    }

    @Test("A protobuf body is decoded")
    func decodesProtobufBody() async throws {
        let server = try await Server()
        let envelope =
            Array("k8s\0".utf8) + [0x0A, 0x0F, 0x0A, 2] + Array("v1".utf8) + [0x12, 9] + Array("Namespace".utf8)
        let namespace = envelope + [0x12, 0x08, 0x0A, 0x06, 0x0A, 4] + Array("edge".utf8)
        let response = await server.send(
            "POST", "/api/v1/namespaces", bytes: namespace, type: "application/vnd.kubernetes.protobuf")
        #expect((response.status, response.object.name) == (201, "edge"))
    }

    @Test("The generation counts changes to the spec, not to the status or the metadata")
    func generationCountsSpecChanges() async throws {
        let server = try await Server()
        let body: JSONValue = ["apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeHost", "metadata": ["name": "h"]]
        #expect(await server.send("POST", hosts, body).object.generation == 1)
        let merge = "application/merge-patch+json"
        let steps: [(String, JSONValue, Int)] = [
            ("/h", ["metadata": ["labels": ["a": "b"]]], 1), ("/h", ["spec": ["maintenance": true]], 2),
            ("/h", ["spec": ["maintenance": true]], 2), ("/h/status", ["status": ["agentVersion": "1"]], 2),
            ("/h", ["status": ["agentVersion": "2"]], 2), ("/h/status", ["spec": ["maintenance": false]], 2),
            ("/h", ["metadata": ["generation": 9]], 2),
        ]
        for (path, patch, generation) in steps {
            let response = await server.send("PATCH", hosts + path, patch, type: merge)
            #expect(response.object.generation == generation, "\(patch)")
        }
        let end = await server.send("GET", hosts + "/h").json
        #expect(end["status", "agentVersion"] == "1")
        #expect(end["spec", "maintenance"] == true)
    }

    @Test("A PUT without defaulted fields changes nothing")
    func omittedDefaultsChangeNothing() async throws {
        let server = try await Server()
        let body: JSONValue = [
            "apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeHost", "metadata": ["name": "h"], "spec": [:],
        ]
        let created = await server.send("POST", hosts, body)
        #expect(created.json["spec", "approved"] == false)
        #expect(await server.send("PUT", hosts + "/h", body).json == created.json)
    }

    @Test("A create does not set the status, and not every kind has the status subresource")
    func createIgnoresStatus() async throws {
        let server = try await Server()
        let body: JSONValue = [
            "apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeHost", "metadata": ["name": "h"],
            "status": ["agentVersion": "1"],
        ]
        #expect(await server.send("POST", hosts, body).json["status"] == nil)
        await server.createConfigMap("a")
        #expect(await server.send("GET", maps + "/a/status").status == 404)
        #expect(await server.send("GET", hosts + "/h/status").status == 200)
        #expect(await server.send("DELETE", hosts + "/h/status").status == 405)
    }

    @Test("Every type of patch, and the errors for malformed ones")
    func appliesEveryPatchType() async throws {
        let server = try await Server()
        await server.createConfigMap("a", ["k": "1"])
        let cases: [(String, JSONValue, Int, JSONValue?)] = [
            ("application/merge-patch+json", ["data": ["l": "2"]], 200, ["k": "1", "l": "2"]),
            ("application/strategic-merge-patch+json", ["data": ["l": .null]], 200, ["k": "1"]),
            (
                "application/json-patch+json", [["op": "add", "path": "/data/m", "value": "3"]], 200,
                ["k": "1", "m": "3"]
            ),
            ("application/json-patch+json; charset=utf-8", [["op": "remove", "path": "/data/m"]], 200, ["k": "1"]),
            ("application/json-patch+json", [["op": "remove", "path": "/data/m"]], 422, nil),
            ("application/json-patch+json", ["data": [:]], 400, nil),
            ("application/merge-patch+json", ["metadata": ["name": "b"]], 400, nil),
            ("application/merge-patch+json", ["data": ["k": 5]], 422, nil),
            ("application/apply-patch+yaml", configMap("a"), 422, nil),
        ]
        for (type, patch, status, data) in cases {
            let response = await server.send("PATCH", maps + "/a", patch, type: type)
            #expect(response.status == status, "\(type) \(patch): \(response.json)")
            if let data { #expect(response.json["data"] == data) }
        }
        #expect(await server.send("PATCH", maps + "/b", [:], type: "application/merge-patch+json").status == 404)
    }

    @Test("An apply creates, changes nothing when repeated, conflicts with other owners, and can be forced")
    func applyCreatesConflictsAndForces() async throws {
        let server = try await Server()
        func apply(_ data: [String: String], _ query: String) async -> Response {
            await server.send("PATCH", maps + "/a?" + query, configMap("a", data), type: "application/apply-patch+yaml")
        }
        let created = await apply(["k": "1"], "fieldManager=one")
        #expect(created.status == 201)
        let again = await apply(["k": "1"], "fieldManager=one")
        #expect((again.status, again.json) == (200, created.json))
        let conflict = await apply(["k": "2"], "fieldManager=two")
        #expect((conflict.status, conflict.reason, conflict.causes) == (409, "Conflict", [".data.k"]))
        #expect(conflict.message.contains("\"one\""))
        let forced = await apply(["k": "2"], "fieldManager=two&force=true")
        #expect((forced.status, forced.json["data"]) == (200, ["k": "2"]))
    }

    @Test("An apply succeeds even if the object is created or deleted at the same moment", arguments: [false, true])
    func applyRetriesAfterConcurrentWrite(isDeleted: Bool) async throws {
        let interference = Interference(with: "a")
        let server = try await Server(plugins: [interference])
        if isDeleted { await server.createConfigMap("a") }
        interference.prepare { [maps] in
            let (method, path) = isDeleted ? ("DELETE", maps + "/a") : ("POST", maps)
            _ = await server.send(method, path, isDeleted ? nil : configMap("a"))
        }
        let applied = await server.send(
            "PATCH", maps + "/a?fieldManager=m", configMap("a", ["k": "1"]), type: "application/apply-patch+yaml")
        #expect((applied.status, applied.json["data"]) == (isDeleted ? 201 : 200, ["k": "1"]))
    }

    @Test(
        "A dry run does everything except the write",
        arguments: ["POST", "PUT", "PATCH", "DELETE", "DELETE-BODY", "COLLECTION"])
    func dryRunDoesNotWrite(method: String) async throws {
        let server = try await Server()
        let before = await server.createConfigMap("a", ["k": "1"]).json
        let response =
            switch method {
            case "POST": await server.send("POST", maps + "?dryRun=All", configMap("b"))
            case "PUT": await server.send("PUT", maps + "/a?dryRun=All", configMap("a", ["k": "2"]))
            case "PATCH":
                await server.send(
                    "PATCH", maps + "/a?dryRun=All", ["data": ["k": "2"]], type: "application/merge-patch+json")
            case "DELETE": await server.send("DELETE", maps + "/a?dryRun=All")
            case "DELETE-BODY": await server.send("DELETE", maps + "/a", ["dryRun": ["All"]])
            default: await server.send("DELETE", maps, ["dryRun": ["All"]])
            }
        #expect([200, 201].contains(response.status), "\(response.json)")
        let list = await server.send("GET", maps).json
        #expect(list["items"]?.arrayValue?.map { $0["data"] } == [before["data"]])
        #expect(list.revision == before.revision)
        #expect(await server.send("POST", maps + "?dryRun=All", configMap("a")).status == 409)
    }

    @Test("Unknown fields are rejected, reported as warnings or ignored, as the client requests")
    func honoursFieldValidation() async throws {
        let server = try await Server()
        var body = configMap("a")
        body["spec"] = ["x": 1]
        let strict = await server.send("POST", maps + "?fieldValidation=Strict", body)
        #expect(strict.status == 400)
        #expect(strict.message.contains("unknown field \"spec\""))
        let warned = await server.send("POST", maps, body)
        #expect((warned.status, warned.warnings) == (201, ["unknown field \"spec\""]))
        #expect(warned.json["spec"] == nil)
        let ignored = await server.send("PUT", maps + "/a?fieldValidation=Ignore", body)
        #expect((ignored.status, ignored.warnings) == (200, []))
    }

    @Test("An apply with an unknown field is rejected, whatever field validation the client requests")
    func applyRejectsUnknownFields() async throws {
        let server = try await Server()
        var body = configMap("a")
        body["spec"] = ["x": 1]
        for validation in ["Strict", "Warn", "Ignore"] {
            let path = maps + "/a?fieldManager=m&fieldValidation=\(validation)"
            let response = await server.send("PATCH", path, body, type: "application/apply-patch+yaml")
            #expect(response.status == 400)
            #expect(response.message.hasSuffix(".spec: field not declared in schema"), "\(response.message)")
        }
    }

    @Test(
        "All invalid parameters are reported together",
        arguments: [
            ("PATCH", "dryRun=Some&fieldValidation=Loose&force=true", ["fieldValidation", "dryRun", "force"]),
            ("APPLY", "", ["fieldManager"]), ("PUT", "fieldManager=%07", ["fieldManager"]),
            ("PUT", "force=true&dryRun=All", []), ("DELETE", "dryRun=all", ["dryRun"]),
        ])
    func reportsAllInvalidParameters(method: String, query: String, causes: [String]) async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        let type = method == "APPLY" ? "application/apply-patch+yaml" : "application/merge-patch+json"
        let response = await server.send(
            method == "APPLY" ? "PATCH" : method, maps + "/a?" + query.replacing("%07", with: "\u{07}"), configMap("a"),
            type: method == "PUT" || method == "DELETE" ? "application/json" : type)
        #expect((response.status, response.causes) == (causes.isEmpty ? 200 : 422, causes))
    }

    private let controlPlanes = "/apis/controlplane.cluster.x-k8s.io/v1beta1/namespaces/default/edgecontrolplanes"
    private let controlPlane: JSONValue = [
        "apiVersion": "controlplane.cluster.x-k8s.io/v1beta1", "kind": "EdgeControlPlane", "metadata": ["name": "cp"],
        "spec": ["replicas": 1, "version": "v1.33.0"],
    ]

    @Test("The scale subresource reads and writes the replicas of the current object")
    func scaleReadsAndWritesReplicas() async throws {
        let server = try await Server()
        let created = await server.send("POST", controlPlanes, controlPlane)
        let scale = await server.send("GET", controlPlanes + "/cp/scale").json
        #expect(scale["kind"] == "Scale" && scale["spec"] == ["replicas": 1])
        _ = await server.send(
            "PATCH", controlPlanes + "/cp", ["spec": ["version": "v1.34.0"]], type: "application/merge-patch+json")
        let stale = await server.send("PUT", controlPlanes + "/cp/scale", scale)
        #expect(stale.status == 409)
        var unconditional = scale
        unconditional["metadata", "resourceVersion"] = nil
        unconditional["spec", "replicas"] = 3
        #expect(await server.send("PUT", controlPlanes + "/cp/scale", unconditional).json["spec", "replicas"] == 3)
        let patched = await server.send(
            "PATCH", controlPlanes + "/cp/scale", ["spec": ["replicas": 5]], type: "application/merge-patch+json")
        #expect(patched.json["spec", "replicas"] == 5)
        let after = await server.send("GET", controlPlanes + "/cp").json
        #expect(after["spec"] == ["replicas": 5, "version": "v1.34.0"])
        let owner = ManagedFields.entries(of: Unstructured(json: after)).first { $0.subresource == "scale" }
        #expect(owner?.fields.fieldsV1 == ["f:spec": ["f:replicas": [:]]])
        #expect(after["metadata", "uid"] == created.json["metadata", "uid"])
        let bad = await server.send(
            "PATCH", controlPlanes + "/cp/scale", ["spec": ["replicas": -1]], type: "application/merge-patch+json")
        #expect((bad.status, bad.causes) == (422, ["spec.replicas"]))
        #expect(await server.send("GET", maps + "/a/scale").status == 404)
    }

    @Test("The manager that applies a scale owns the replicas")
    func appliedScaleOwnsReplicas() async throws {
        let server = try await Server()
        #expect(await server.send("POST", controlPlanes, controlPlane).status == 201)
        func apply(_ replicas: Int, _ query: String) async -> Response {
            let scale: JSONValue = [
                "apiVersion": "autoscaling/v1", "kind": "Scale", "spec": ["replicas": JSONValue(replicas)],
            ]
            return await server.send(
                "PATCH", controlPlanes + "/cp/scale?" + query, scale, type: "application/apply-patch+yaml")
        }
        #expect(await apply(3, "fieldManager=one").causes == [".spec.replicas"])
        #expect(await apply(3, "fieldManager=one&force=true").json["spec", "replicas"] == 3)
        #expect(await apply(4, "fieldManager=two").reason == "Conflict")
        #expect(await apply(4, "fieldManager=one").json["spec", "replicas"] == 4)
    }

    @Test(
        "A Secret of a known type must have the entries of that type",
        arguments: [
            ("kubernetes.io/tls", ["tls.crt": "a"], ["data[tls.key]"]),
            ("kubernetes.io/tls", ["tls.crt": "a", "tls.key": "b"], []),
            ("kubernetes.io/basic-auth", [:], ["data[username]", "data[password]"]),
            ("kubernetes.io/basic-auth", ["password": "a"], []),
            ("kubernetes.io/dockerconfigjson", [".dockerconfigjson": "{"], ["data[.dockerconfigjson]"]),
            ("kubernetes.io/dockerconfigjson", [".dockerconfigjson": "{}"], []), ("example.dev/own", [:], []),
        ] as [(String, [String: String], [String])])
    func secretTypeRequiresEntries(type: String, entries: [String: String], causes: [String]) async throws {
        let server = try await Server()
        let body: JSONValue = ["metadata": ["name": "s"], "type": .string(type), "stringData": JSONValue(entries)]
        #expect(await server.send("POST", Server.secrets, body).causes == causes)
    }

    @Test("Entries in base64 are stored without line breaks, as in Kubernetes")
    func normalizesBase64() async throws {
        let server = try await Server()
        for (path, field) in [(Server.secrets, "data"), (maps, "binaryData")] {
            var body: JSONValue = ["metadata": ["name": "s"]]
            body[field] = ["a": "dGV4\ndA==\n"]
            #expect(await server.send("POST", path, body).json[field] == ["a": "dGV4dA=="])
        }
    }

    @Test(
        "An entry of stringData that is not a string is refused, and its value is not repeated",
        arguments: [4711, 47.11, true, ["4711"], ["pin": "4711"]] as [JSONValue])
    func refusesOtherTypesInStringData(value: JSONValue) async throws {
        let server = try await Server()
        let entries: JSONValue = ["user": "ada", "pin": value]
        let created = await server.send("POST", Server.secrets, ["metadata": ["name": "s"], "stringData": entries])
        #expect((created.status, created.causes) == (422, ["stringData[pin]"]))
        #expect(!created.message.contains("47"))

        let old: JSONValue = ["metadata": ["name": "t"], "stringData": ["pin": "old"]]
        #expect(await server.send("POST", Server.secrets, old).status == 201)
        let merge = "application/merge-patch+json"
        let changed = await server.send("PATCH", Server.secrets + "/t", ["stringData": entries], type: merge)
        #expect((changed.status, changed.causes) == (422, ["stringData[pin]"]))
    }

    @Test("A Secret's stringData becomes data; invalid base64 and changes to immutable data are rejected")
    func convertsStringData() async throws {
        let server = try await Server()
        let secrets = Server.secrets
        let body: JSONValue = [
            "apiVersion": "v1", "kind": "Secret", "metadata": ["name": "s"], "stringData": ["a": "text"],
            "data": ["b": "AQI="], "immutable": true,
        ]
        let created = await server.send("POST", secrets, body)
        #expect(created.json["data"] == ["a": "dGV4dA==", "b": "AQI="])
        #expect(created.json["stringData"] == nil)
        #expect(created.json["type"] == "Opaque")
        let merge = "application/merge-patch+json"
        let changed = await server.send("PATCH", secrets + "/s", ["data": ["a": "AA=="]], type: merge)
        #expect((changed.status, changed.causes) == (422, ["data"]))
        #expect(await server.send("PATCH", secrets + "/s", ["immutable": false], type: merge).status == 422)
        #expect(
            await server.send("PATCH", secrets + "/s", ["metadata": ["labels": ["x": "y"]]], type: merge).status == 200)
        var bad = body
        bad["metadata", "name"] = "t"
        bad["data", "b"] = "%"
        let rejected = await server.send("POST", secrets, bad)
        #expect((rejected.status, rejected.causes) == (422, ["data[b]"]))
        #expect(!rejected.message.contains("%"))
        bad["data"] = ["AQI="]
        #expect(await server.send("POST", secrets, bad).causes == ["data"])
        bad["data"] = .null
        #expect(await server.send("POST", secrets, bad).json["data"] == ["a": "dGV4dA=="])
    }
}
