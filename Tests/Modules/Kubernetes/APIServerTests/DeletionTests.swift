import APIServer
import CorbelAPI
import Logging
import ResourceClient
import TestSupport
import Testing

@Suite("Deletions")
struct DeletionTests {
    private let maps = Server.configMaps
    private let merge = "application/merge-patch+json"

    private func withFinalizers(_ name: String, _ finalizers: [String]) -> JSONValue {
        var body = configMap(name)
        body["metadata", "finalizers"] = JSONValue(finalizers)
        return body
    }

    /// Runs one full pass of the collector.
    private func collect(_ server: Server) async throws {
        try await GarbageCollector(server: server.api, logger: Logger(label: "test")).pass()
    }

    @Test("A finalizer keeps an object until it is removed; none can be added meanwhile")
    func finalizerBlocksRemoval() async throws {
        let server = try await Server()
        _ = await server.send("POST", maps, withFinalizers("a", ["x/y"]))
        let marked = await server.send("DELETE", maps + "/a")
        #expect(marked.status == 200)
        #expect(marked.object.deletionTimestamp == ManualClock.start)
        #expect(await server.send("DELETE", maps + "/a").json == marked.json)
        let added = await server.send("PATCH", maps + "/a", ["metadata": ["finalizers": ["x/y", "z/z"]]], type: merge)
        #expect((added.status, added.causes) == (422, ["metadata.finalizers"]))
        #expect(await server.send("PATCH", maps + "/a", ["metadata": ["finalizers": []]], type: merge).status == 200)
        #expect(await server.send("GET", maps + "/a").status == 404)
    }

    @Test(
        "A propagation policy, from the body or the query, becomes a finalizer; preconditions still apply",
        arguments: [("Foreground", "foregroundDeletion"), ("Orphan", "orphan")])
    func propagationPolicyAddsFinalizer(policy: String, finalizer: String) async throws {
        let server = try await Server()
        for name in ["a", "b"] { await server.createConfigMap(name) }
        let byBody = await server.send("DELETE", maps + "/a", ["propagationPolicy": .string(policy)])
        #expect(byBody.object.finalizers == [finalizer])
        let other = await server.send(
            "DELETE", maps + "/b?propagationPolicy=\(policy)", ["preconditions": ["uid": "another"]])
        #expect(other.status == 409)
        let byQuery = await server.send("DELETE", maps + "/b?propagationPolicy=\(policy)")
        #expect(byQuery.object.finalizers == [finalizer])
        #expect(await server.send("DELETE", maps + "/b?propagationPolicy=Never").status == 422)
    }

    @Test("Dependents of a deleted owner are collected; those of an orphaning owner lose their reference")
    func collectsOrOrphansDependents() async throws {
        let server = try await Server()
        for (name, policy) in [("gone", "Background"), ("kept", "Orphan")] {
            let owner = await server.createConfigMap(name).object
            var dependent = configMap("of-\(name)")
            dependent["metadata", "ownerReferences"] = [
                ["apiVersion": "v1", "kind": "ConfigMap", "name": .string(name), "uid": .string(owner.uid)]
            ]
            _ = await server.send("POST", maps, dependent)
            _ = await server.send("DELETE", maps + "/\(name)?propagationPolicy=\(policy)")
        }
        for _ in 0..<3 { try await collect(server) }
        let left = await server.send("GET", maps).json
        #expect(left.names == ["of-kept"])
        #expect(left["items"]?.arrayValue?.first?["metadata", "ownerReferences"]?.arrayValue ?? [] == [])
    }

    @Test("Deleting a collection applies the selector and returns the deleted objects")
    func deleteCollectionAppliesSelector() async throws {
        let server = try await Server()
        for name in ["a", "b", "c"] { await server.createConfigMap(name, labels: ["go": name == "b" ? "no" : "yes"]) }
        let response = await server.send("DELETE", maps + "?labelSelector=go=yes")
        #expect((response.status, response.json.names) == (200, ["a", "c"]))
        #expect(await server.send("GET", maps).json.names == ["b"])
        #expect(await server.send("DELETE", "/api/v1/namespaces").status == 405)
    }

    @Test("After the deletion of a large collection, the deleted objects can be read page by page")
    func paginatesDeletedCollection() async throws {
        let server = try await Server()
        for number in 0..<501 { await server.createConfigMap("m-\(number)") }
        let first = await server.send("DELETE", maps).json
        #expect(first.names.count == 500)
        #expect(await server.send("GET", maps).json.names == [])
        let token = try #require(first["metadata", "continue"]?.stringValue)
        #expect(await server.send("GET", maps + "?continue=\(token)").json.names == ["m-99"])
    }

    @Test("A namespace stays until it is empty, accepts nothing new, and clients cannot remove its finalizer")
    func namespaceTerminatesWhenEmpty() async throws {
        let server = try await Server()
        let body: JSONValue = ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "edge"]]
        let created = await server.send("POST", "/api/v1/namespaces", body)
        #expect(created.json["status", "phase"] == "Active")
        #expect(created.object.labels == ["kubernetes.io/metadata.name": "edge"])
        let inside = "/api/v1/namespaces/edge/configmaps"
        _ = await server.send("POST", inside, withFinalizers("a", ["x/y"]))
        let marked = await server.send("DELETE", "/api/v1/namespaces/edge")
        #expect(marked.json["status", "phase"] == "Terminating")
        let rejected = await server.send("POST", inside, configMap("b"))
        #expect((rejected.status, rejected.causes) == (403, ["metadata.namespace"]))
        #expect(rejected.json["details", "causes"]?.arrayValue?.first?["reason"] == "NamespaceTerminating")
        var withoutFinalizers = marked.json
        withoutFinalizers["spec"] = [:]
        withoutFinalizers["metadata", "resourceVersion"] = nil
        #expect(
            await server.send("PUT", "/api/v1/namespaces/edge", withoutFinalizers).json["spec", "finalizers"] == [
                "kubernetes"
            ])
        for _ in 0..<2 { try await collect(server) }
        #expect(await server.send("GET", "/api/v1/namespaces/edge").status == 200)
        _ = await server.send("PATCH", inside + "/a", ["metadata": ["finalizers": .null]], type: merge)
        try await collect(server)
        #expect(await server.send("GET", "/api/v1/namespaces/edge").status == 404)
        #expect(await server.send("POST", inside, configMap("b")).message == "namespaces \"edge\" not found")
    }

    @Test("A namespace with another finalizer is released through /finalize")
    func finalizeReleasesNamespace() async throws {
        let server = try await Server()
        let path = "/api/v1/namespaces/edge"
        var body: JSONValue = [
            "apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "edge"], "spec": ["finalizers": ["a/b"]],
        ]
        let created = await server.send("POST", "/api/v1/namespaces", body).json
        #expect(created["spec", "finalizers"] == ["a/b", "kubernetes"])
        _ = await server.send("DELETE", path)
        try await collect(server)
        #expect(await server.send("GET", path).json["spec", "finalizers"] == ["a/b"])
        body["spec"] = [:]
        #expect(await server.send("PUT", path, body).json["spec", "finalizers"] == ["a/b"])
        #expect(await server.send("PUT", path + "/finalize", body).status == 200)
        #expect(await server.send("GET", path).status == 404)
    }

    @Test("The status of a namespace accepts conditions without a time, together with annotations")
    func namespaceStatusAcceptsConditions() async throws {
        let server = try await Server()
        let condition: JSONValue = ["type": "Odd", "status": "True", "lastTransitionTime": .null]
        let patch: JSONValue = ["metadata": ["annotations": ["a": "b"]], "status": ["conditions": [condition]]]
        let response = await server.send("PATCH", "/api/v1/namespaces/default/status", patch, type: merge)
        #expect((response.status, response.object.annotations) == (200, ["a": "b"]))
        #expect(response.json["status", "conditions"] == [["type": "Odd", "status": "True"]])
    }

    @Test("Objects created while their namespace is being deleted do not outlive it")
    func objectsDoNotOutliveNamespace() async throws {
        for round in 0..<20 {
            let server = try await Server()
            _ = try await server.client.create(Namespace(name: "edge"), by: "test")
            let inside = "/api/v1/namespaces/edge/configmaps"
            _ = await server.send("POST", inside, configMap("before"))
            let created = await withTaskGroup(of: Int.self) { group in
                for index in 0..<8 {
                    group.addTask { await server.send("POST", inside, configMap("m-\(index)")).status }
                    if index == round % 8 {
                        group.addTask { await server.send("DELETE", "/api/v1/namespaces/edge").status }
                    }
                }
                return await group.reduce(into: []) { $0.append($1) }
            }
            #expect(created.allSatisfy { [200, 201, 403].contains($0) })
            for _ in 0..<2 { try await collect(server) }
            #expect(await server.send("GET", "/api/v1/namespaces/edge").status == 404)
            #expect(await server.send("GET", "/api/v1/configmaps").json.names == [])
            #expect(await server.send("POST", inside, configMap("after")).status == 404)
        }
    }

    @Test("Initial namespaces cannot be deleted", arguments: ["default", "kube-system"])
    func initialNamespacesCannotBeDeleted(name: String) async throws {
        let server = try await Server()
        let response = await server.send("DELETE", "/api/v1/namespaces/\(name)")
        #expect((response.status, response.reason) == (403, "Forbidden"))
    }
}
