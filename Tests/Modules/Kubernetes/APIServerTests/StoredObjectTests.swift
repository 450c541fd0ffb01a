import APIServer
import CorbelAPI
import Logging
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@Suite("Stored objects stay readable")
struct StoredObjectTests {
    private let merge = "application/merge-patch+json"
    private let events = "/api/v1/namespaces/default/events"

    private func event(_ name: String, depth: Int) -> JSONValue {
        [
            "apiVersion": "v1", "kind": "Event", "metadata": ["name": .string(name)],
            "involvedObject": ["kind": "ConfigMap", "name": "a", "namespace": "default"],
            "series": (0..<depth).reduce([:]) { inner, _ in ["a": inner] },
        ]
    }

    @Test("An object that its managedFields nest too deeply is rejected, and others stay readable")
    func rejectsExcessiveDepth() async throws {
        let server = try await Server()
        #expect(await server.send("POST", events, event("flat", depth: 1)).status == 201)
        var rejected = 0
        for depth in stride(from: 200, through: 254, by: 3) {
            let response = await server.send("POST", events, event("deep-\(depth)", depth: depth))
            #expect([201, 400, 422].contains(response.status), "\(depth): \(response.message)")
            if response.status != 201 { rejected += 1 }
            #expect(await server.send("GET", events).status == 200, "\(depth)")
        }
        #expect(rejected > 0)
    }

    @Test("An object cannot grow beyond the size limit, and can still be deleted")
    func enforcesSizeLimit() async throws {
        let server = try await Server()
        #expect(await server.send("POST", events, ["metadata": ["name": "a"]]).status == 201)
        var statuses: [Int] = []
        for index in 0..<4 {
            let text = String(repeating: "x", count: 450_000)
            let patch: JSONValue = ["series": ["k\(index)": .string(text)]]
            statuses.append(await server.send("PATCH", events + "/a", patch, type: merge).status)
        }
        #expect(statuses == [200, 200, 200, 413])
        let response = await server.send(
            "PATCH", events + "/a", ["series": ["k": .string(String(repeating: "x", count: 200_000))]], type: merge)
        #expect(response.reason == "RequestEntityTooLarge")
        #expect(response.message.contains("events \"a\" is too large") && response.message.contains("1500000"))
        #expect(await server.send("GET", events + "/a").object.json["series"]?.objectValue?.count == 3)
        #expect(await server.send("DELETE", events + "/a").status == 200)
    }

    @Test("An object at the size limit can still be marked for deletion and released")
    func deletesObjectAtSizeLimit() async throws {
        let server = try await Server()
        func withFinalizer(_ name: String, _ length: Int) -> JSONValue {
            [
                "metadata": ["name": .string(name), "finalizers": ["x/y"]],
                "message": .string(String(repeating: "x", count: length)),
            ]
        }
        #expect(await server.send("POST", events, withFinalizer("b", 0)).status == 201)
        let overhead = try await server.store.get("/default/core/events/default/b")?.value.count ?? 0
        #expect(await server.send("POST", events, withFinalizer("a", 1_500_001 - overhead)).status == 413)
        #expect(await server.send("POST", events, withFinalizer("a", 1_500_000 - overhead)).status == 201)
        #expect(await server.send("DELETE", events + "/a").object.isDeleting)
        let release: JSONValue = ["metadata": ["finalizers": .null]]
        #expect(await server.send("PATCH", events + "/a", release, type: merge).status == 200)
        #expect(await server.send("GET", events + "/a").status == 404)
    }

    @Test("An immutable Secret that was stored with line breaks in its base64 can still get a label")
    func labelsImmutableSecretWithLineBreaks() async throws {
        let server = try await Server()
        let secret: JSONValue = [
            "apiVersion": "v1", "kind": "Secret", "type": "Opaque", "data": ["a": "dGV4\ndA=="], "immutable": true,
            "metadata": [
                "name": "s", "namespace": "default", "uid": "1", "creationTimestamp": "2026-01-01T00:00:00Z",
            ],
        ]
        _ = try await server.store.put("/default/core/secrets/default/s", secret.encoded, expecting: .absent)
        let label: JSONValue = ["metadata": ["labels": ["x": "y"]]]
        let response = await server.send("PATCH", Server.secrets + "/s", label, type: merge)
        #expect(response.status == 200, "\(response.message)")
        #expect(response.json["data"] == ["a": "dGV4dA=="])
    }

    @Test("An unreadable role does not stop the role cache from loading")
    func roleCacheSkipsUnreadableRole() async throws {
        let server = try await Server()
        _ = try await server.store.put("/default/rbac.authorization.k8s.io/roles/default/bad", [0], expecting: .absent)
        let cache = RoleCache(store: server.store, time: server.clock, logger: Logger(label: "test"))
        let revision = try await cache.load()
        #expect(revision == (try await server.store.currentRevision()))
    }
}
