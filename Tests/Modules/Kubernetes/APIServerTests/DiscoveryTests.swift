import APIServer
import CorbelAPI
import ResourceClient
import Testing

@Suite("Discovery")
struct DiscoveryTests {
    private let aggregated = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json"

    @Test("Aggregated discovery lists resources with their scope, verbs and short names")
    func servesAggregatedDiscovery() async throws {
        let server = try await Server()
        let core = await server.send("GET", "/api", accept: aggregated)
        #expect(core.contentType == "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")
        #expect(core.json["kind"] == "APIGroupDiscoveryList")
        let version = core.json["items"]?.arrayValue?.first?["versions"]?.arrayValue?.first
        let resources = version?["resources"]?.arrayValue ?? []
        #expect(
            resources.compactMap { $0["resource"]?.stringValue } == [
                "namespaces", "secrets", "configmaps", "events", "services", "nodes",
            ])
        #expect(resources.first?["scope"] == "Cluster")
        #expect(resources.first?["verbs"]?.stringList?.contains("deletecollection") == false)
        #expect(resources.last?["shortNames"] == ["no"])
        let rest = await server.send("GET", "/apis", accept: aggregated).json
        let groups = (rest["items"]?.arrayValue ?? []).compactMap { $0["metadata", "name"]?.stringValue }
        #expect(groups.contains("corbel.dev") && groups.contains("coordination.k8s.io") && groups == groups.sorted())
    }

    @Test("Legacy discovery lists versions, groups, resources and subresources")
    func servesLegacyDiscovery() async throws {
        let server = try await Server()
        #expect(await server.send("GET", "/api").json["versions"] == ["v1"])
        #expect(await server.send("GET", "/apis").json["kind"] == "APIGroupList")
        let group = await server.send("GET", "/apis/corbel.dev").json
        #expect(group["preferredVersion", "groupVersion"] == "corbel.dev/v1alpha1")
        let list = await server.send("GET", "/apis/controlplane.cluster.x-k8s.io/v1beta1").json
        let names = (list["resources"]?.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
        #expect(names == ["edgecontrolplanes", "edgecontrolplanes/status", "edgecontrolplanes/scale"])
    }

    @Test("Every group version has an OpenAPI document")
    func servesOpenAPI3() async throws {
        let server = try await Server()
        let index = await server.send("GET", "/openapi/v3").json
        let paths = index["paths"]?.objectValue?.keys ?? []
        #expect(paths.contains("api/v1") && paths.contains("apis/corbel.dev/v1alpha1"))
        for path in paths {
            let link = index["paths", path, "serverRelativeURL"]?.stringValue ?? ""
            let document = await server.send("GET", link)
            #expect(document.status == 200, "\(link)")
            #expect(document.json["openapi"]?.stringValue?.hasPrefix("3.") == true)
        }
        let document = await server.send("GET", "/openapi/v3/apis/corbel.dev/v1alpha1").json
        let patch = document["paths", "/apis/corbel.dev/v1alpha1/namespaces/{namespace}/edgehosts/{name}", "patch"]
        #expect(patch?["x-kubernetes-group-version-kind", "kind"] == "EdgeHost")
        let parameters = patch?["parameters"]?.arrayValue ?? []
        #expect(parameters.contains { $0["name"] == "fieldValidation" })
    }

    @Test("Older clients can read OpenAPI 2 as JSON or protobuf, and unchanged documents are not sent again")
    func servesOpenAPI2() async throws {
        let server = try await Server()
        let json = await server.send("GET", "/openapi/v2")
        #expect((json.status, json.json["swagger"]) == (200, "2.0"))
        #expect(json.json["definitions", "dev.corbel.v1alpha1.EdgeHost"] != nil)
        let type = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"
        let older = await server.send("GET", "/openapi/v2", accept: type)
        #expect((older.status, older.contentType) == (200, type.replacing("@", with: ".")))
        #expect(older.body.starts(with: [0x0A, 3] + "2.0".utf8))
        #expect(await server.send("GET", "/openapi/v2", accept: "text/html").status == 406)
        var request = APIRequest(method: "GET", path: "/openapi/v2", user: Server.admin)
        let first = try await server.document(for: request)
        request.ifNoneMatch = "W/\"0\", \"\(first.entityTag)\""
        let second = try await server.document(for: request)
        #expect((first.status, second.status, second.body) == (200, 304, []))
    }

    @Test("A response is indented on request")
    func indentsOnRequest() async throws {
        let server = try await Server()
        let response = await server.send("GET", "/api/v1/namespaces/default?pretty=true")
        #expect(String(decoding: response.body, as: UTF8.self).contains("\n  \"kind\": \"Namespace\""))
        #expect(await server.send("GET", "/version?pretty=perhaps").status == 200)
    }

    @Test("The version is that of the Kubernetes API, with Corbel's version as a suffix")
    func reportsVersion() async throws {
        let server = try await Server()
        let version = await server.send("GET", "/version", as: .anonymous).json
        #expect(version["gitVersion"]?.stringValue?.hasSuffix("+corbel-1.2.3") == true)
    }

    @Test(
        "Unknown resources are not found, and unsupported methods are not allowed",
        arguments: [
            ("GET", "/", 404), ("GET", "/metrics2", 404), ("GET", "/api/v2", 404), ("GET", "/api/v1/pods", 404),
            ("GET", "/apis/nobody.dev", 404), ("GET", "/apis/nobody.dev/v1", 404),
            ("GET", "/apis/corbel.dev/v1/edgehosts", 404), ("GET", "/api/v1/namespaces/default/configmaps/a/b", 404),
            ("GET", "/api/v1/namespaces/default/configmaps/a/b/c", 404),
            ("GET", "/api/v1/configmaps/a", 404), ("POST", "/api/v1/configmaps", 404),
            ("GET", "/api/v1/namespaces/default/namespaces", 404),
            ("POST", "/api/v1/namespaces/default/configmaps/a", 405),
            ("PUT", "/api/v1/namespaces/default/configmaps", 405),
            ("PATCH", "/api/v1/namespaces/default/configmaps", 405), ("BREW", "/api/v1/namespaces", 405),
            ("POST", "/version", 405), ("DELETE", "/apis", 405), ("PUT", "/api/v1", 405),
            ("GET", "/api/v1/namespaces/default/finalize", 404),
        ])
    func rejectsUnknownPathsAndMethods(method: String, path: String, status: Int) async throws {
        let server = try await Server()
        #expect(await server.send(method, path).status == status)
    }

    @Test(
        "A response to an unsupported method lists the allowed ones",
        arguments: [
            ("BREW", "/api/v1/namespaces", ["GET", "HEAD", "POST"]), ("POST", "/version", ["GET", "HEAD"]),
            ("POST", "/api/v1/namespaces/default", ["GET", "HEAD", "PUT", "PATCH", "DELETE"]),
            ("GET", "/apis/authentication.k8s.io/v1/selfsubjectreviews", ["POST"]),
            ("DELETE", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", ["GET", "HEAD"]),
        ])
    func listsAllowedMethods(method: String, path: String, allowed: [String]) async throws {
        let server = try await Server()
        let request = APIRequest(method: method, path: path, user: Server.admin)
        let response = try await server.document(for: request)
        #expect((response.status, response.allowedMethods) == (405, allowed))
    }

    @Test(
        "Anonymous users have no access to discovery or resources",
        arguments: [
            ("GET", "/api"), ("GET", "/apis"), ("GET", "/api/v1"), ("GET", "/apis/corbel.dev"), ("GET", "/openapi/v3"),
            ("GET", "/api/v1/namespaces"), ("GET", "/api/v1/namespaces/default"), ("GET", "/api/v1/secrets"),
            ("POST", "/api/v1/namespaces"), ("DELETE", "/api/v1/namespaces/default"),
            ("GET", "/api/v1/namespaces?watch=true"),
        ])
    func forbidsAnonymousUsers(method: String, path: String) async throws {
        let server = try await Server()
        let response = await server.send(method, path, [:], as: .anonymous)
        #expect((response.status, response.reason) == (403, "Forbidden"))
        #expect(response.message.contains("system:anonymous"))
    }
}
