import CorbelAPI
import HostRegistration
import PKI
import ResourceClient
import ResourceStore
import Testing

@Suite("One name for each machine")
struct HostKeyClaimsTests {
    private let hub: InMemoryHub
    private let key = PrivateKey()

    init() async throws { hub = try await InMemoryHub() }

    @Test("A key gets no second name until its EdgeHost is deleted", arguments: ["default", "other"])
    func refusesSecondName(project: String) async throws {
        #expect(try await hub.register("first", key, token: hub.token()).status == 201)
        let token = try await hub.token(in: project)
        #expect(try await hub.register("second", key, token: token).status == 409)
        try await hub.change("first") { $0.isRevoked = true }
        try await hub.keys.reconcile()
        #expect(try await hub.register("second", key, token: token).message.contains("first, which is revoked"))
        _ = try await hub.client.delete(EdgeHost.key(namespace: "default", name: "first"))
        #expect(try await hub.register("second", key, token: token).status == 201)
    }

    @Test("Of several names that a key requests at once, one gets a certificate")
    func decidesRace() async throws {
        let token = try await hub.token()
        let statuses = try await withThrowingTaskGroup(of: Int.self) { group in
            for number in 1...8 { group.addTask { try await hub.register("host-\(number)", key, token: token).status } }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        #expect(statuses.count { $0 == 201 } == 1)
    }

    @Test("A host that was certified without a record gets one")
    func addsMissing() async throws {
        _ = try await hub.register("first", key, token: hub.token())
        let records = PrivateRecords(store: hub.store, prefix: "/.host-keys/")
        for record in try await records.all() { try await records.remove(record) }
        try await hub.keys.reconcile()
        #expect(try await hub.register("second", key, token: hub.token()).status == 409)
    }

    @Test("The record of a deleted host is removed")
    func removesUnused() async throws {
        _ = try await hub.register("first", key, token: hub.token())
        _ = try await hub.client.delete(EdgeHost.key(namespace: "default", name: "first"))
        try await hub.keys.reconcile()
        #expect(try await PrivateRecords(store: hub.store, prefix: "/.host-keys/").all().isEmpty)
    }
}
