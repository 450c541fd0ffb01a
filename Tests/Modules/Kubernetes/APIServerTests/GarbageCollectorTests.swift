import APIServer
import CorbelAPI
import Logging
import ResourceClient
import ResourceStore
import Synchronization
import TestSupport
import Testing

@Suite("Garbage collector", .timeLimit(.minutes(1)))
struct GarbageCollectorTests {
    private let maps = Server.configMaps

    @Test("The collector follows changes and removes a chain of dependents after its first owner")
    func collectsChainOfDependents() async throws {
        let server = try await Server()
        let collector = GarbageCollector(server: server.api, logger: Logger(label: "test"))
        try await running(collector.run) {
            await server.clock.waitForSleeper()
            var owner = await server.createConfigMap("m-0").object
            for index in 1..<4 {
                var dependent = configMap("m-\(index)")
                dependent["metadata", "ownerReferences"] = [
                    ["apiVersion": "v1", "kind": "ConfigMap", "name": .string(owner.name), "uid": .string(owner.uid)]
                ]
                owner = await server.send("POST", maps, dependent).object
            }
            await server.createConfigMap("other")
            _ = await server.send("DELETE", maps + "/m-0")
            try await until {
                await server.clock.advance(by: .seconds(1))
                return await server.send("GET", maps).json.names == ["other"]
            }
        }
    }

    /// Rejects the first deletion of the object `dependent`, as if another object still needed it.
    private final class RejectFirstDeletion: AdmissionPlugin {
        let kinds: Set<GroupKind>? = nil
        private let isFirst = Mutex(true)

        func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

        func admitDeletion(of object: Unstructured, by user: UserInfo) throws {
            guard object.name == "dependent" else { return }
            let isRejected = isFirst.withLock { isFirst in
                defer { isFirst = false }
                return isFirst
            }
            if isRejected { throw StatusError(.conflict, "another object needs it") }
        }
    }

    @Test("A dependent that is still in use is deleted once it is free")
    func retriesBlockedDeletion() async throws {
        let server = try await Server(plugins: [RejectFirstDeletion()])
        let owner = await server.createConfigMap("owner").object
        var dependent = configMap("dependent")
        dependent["metadata", "ownerReferences"] = [
            ["apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": .string(owner.uid)]
        ]
        _ = await server.send("POST", maps, dependent)
        _ = await server.send("DELETE", maps + "/owner")
        let collector = GarbageCollector(server: server.api, logger: Logger(label: "test"))
        try await running(collector.run) {
            try await until {
                await server.clock.advance(by: .seconds(1))
                return await server.send("GET", maps).json.names == []
            }
        }
    }

    @Test(
        "The collector respects a concurrent change to a dependent",
        arguments: [
            // Removing the owner reference keeps the object.
            (["owner"], ["ownerReferences": .null], []),
            (["owner", "other"], ["labels": ["a": "b"]], ["other"]),
        ] as [([String], JSONValue, [String])])
    func respectsConcurrentChange(owners: [String], change: JSONValue, left: [String]) async throws {
        let interference = Interference(with: "dependent")
        let server = try await Server(plugins: [interference])
        var dependent = configMap("dependent")
        var references: [JSONValue] = []
        for name in owners {
            let uid = await server.createConfigMap(name).object.uid
            references.append(["apiVersion": "v1", "kind": "ConfigMap", "name": .string(name), "uid": .string(uid)])
        }
        dependent["metadata", "ownerReferences"] = .array(references)
        _ = await server.send("POST", maps, dependent)
        _ = await server.send("DELETE", maps + "/owner")
        interference.prepare { [maps] in
            let type = "application/merge-patch+json"
            _ = await server.send("PATCH", maps + "/dependent", ["metadata": change], type: type)
        }
        try await GarbageCollector(server: server.api, logger: Logger(label: "test")).pass()
        let found = await server.send("GET", maps + "/dependent")
        #expect((found.status, found.object.ownerReferences.map(\.name)) == (200, left))
    }

    @Test("A deleted namespace is emptied and removed")
    func emptiesDeletedNamespace() async throws {
        let server = try await Server()
        let collector = GarbageCollector(server: server.api, logger: Logger(label: "test"))
        try await running(collector.run) {
            _ = try await server.client.create(Namespace(name: "edge"), by: "test")
            _ = await server.send("POST", "/api/v1/namespaces/edge/configmaps", configMap("a"))
            _ = await server.send("DELETE", "/api/v1/namespaces/edge")
            try await until {
                await server.clock.advance(by: .seconds(1))
                return await server.send("GET", "/api/v1/namespaces/edge").status == 404
            }
            #expect(await server.send("GET", "/api/v1/configmaps").json.names == [])
        }
    }

    @Test("An unreadable object is reported, does not stop collection, and can be deleted by force")
    func skipsUnreadableObject() async throws {
        let server = try await Server()
        let owner = await server.createConfigMap("owner").object
        for (name, uid) in [("of-owner", owner.uid), ("of-secret", "5")] {
            var dependent = configMap(name)
            let kind = uid == "5" ? "Secret" : "ConfigMap"
            dependent["metadata", "ownerReferences"] = [
                ["apiVersion": "v1", "kind": .string(kind), "name": "owner", "uid": .string(uid)]
            ]
            _ = await server.send("POST", maps, dependent)
        }
        _ = try await server.store.put("/default/core/secrets/default/bad", Array("{".utf8), expecting: .absent)
        _ = await server.send("DELETE", maps + "/owner")
        let collector = GarbageCollector(server: server.api, logger: Logger(label: "test"))
        try await collector.pass()
        // The unreadable secret may be the owner of the second config map.
        #expect(await server.send("GET", maps).json.names == ["of-secret"])
        let response = await server.send("GET", Server.secrets + "/bad")
        #expect((response.status, response.reason) == (500, "InternalError"))
        #expect(response.message.contains("/default/core/secrets/default/bad"))
        #expect(await server.send("DELETE", Server.secrets + "/bad").status == 500)
        let force = "?ignoreStoreReadErrorWithClusterBreakingPotential=true"
        #expect(await server.send("DELETE", Server.secrets + "/bad" + force).status == 200)
        #expect(await server.send("GET", Server.secrets + "/bad").status == 404)
        try await collector.pass()
        #expect(await server.send("GET", maps).json.names == [])
    }
}
