import ResourceStore
import StoreConformance
import StoreEtcd
import Testing

@Suite("EtcdStore conformance", .serialized)
struct EtcdConformanceTests {
    @Test("The store passes all conformance checks", .timeLimit(.minutes(4)), arguments: StoreCheck.all)
    func passesConformanceChecks(_ check: StoreCheck) async throws {
        try await withEtcd { etcd in
            // The cluster has other users, and the store continues from another one that had higher revisions.
            let configuration = EtcdStore.Configuration(
                endpoints: [etcd.endpoint], prefix: "/shared", ahead: 1_000_000, limits: check.limits)
            try await withStore(configuration) { try await check.run(on: $0) }
        }
    }
}
