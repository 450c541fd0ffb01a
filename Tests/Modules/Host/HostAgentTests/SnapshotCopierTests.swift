import CorbelAPI
import Effects
import EffectsLinux
import HubConnection
import PKI
import Snapshots
import Synchronization
import TestSupport
import Testing

@testable import HostBackups
@testable import HostStorage

@Suite("A host's archives of etcd snapshots")
struct SnapshotCopierTests {
    private func add(
        _ number: Int, _ trigger: EtcdSnapshot.Trigger = .schedule, site: String = "new", to archives: HostSnapshots
    ) async throws {
        var snapshot = EtcdSnapshot(namespace: "default", name: "shop.\(number)")
        snapshot.clusterName = "shop"
        snapshot.trigger = trigger
        snapshot.siteID = site
        snapshot.completedAt = Timestamp(seconds: Int64(number))
        _ = try await archives.add(
            snapshot, of: SavedCluster(), database: "/db", credentials: [:], for: AgeIdentity().recipient)
    }

    @Test("Archives that were requested, or are from before a restore, stay until they are copied")
    func keepsLastCopies() async throws {
        let host = try TestHost(files: ["/db": "data"])
        let archives = HostSnapshots(StateStore(directory: "/var/lib/corbel", files: host.files))
        try await add(1, site: "old", to: archives)
        try await add(2, .request, to: archives)
        for number in 3...5 { try await add(number, to: archives) }
        let kept = try await archives.list()
        #expect(kept.map(\.name) == ["shop.5", "shop.4", "shop.2", "shop.1"])
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.uid = "new"
        #expect(kept.filter { $0.awaitsCopy(fromBefore: cluster) }.map(\.name) == ["shop.1"])
    }

    @Test("A host keeps two archives and the newest one's key, and copies each once the hub is back")
    func keepsAndCopies() async throws {
        let isReachable = Mutex(false)
        let host = try TestHost(files: TestHost.registeredFiles.merging(["/db": "data"]) { $1 }) { _ in
            guard isReachable.withLock({ $0 }) else { throw StatusError(.timeout, "the link is down") }
            return HTTPResponse(status: 200, body: Array("{}".utf8))
        }
        let archives = HostSnapshots(StateStore(directory: "/var/lib/corbel", files: host.files))
        for number in 1...3 { try await add(number, to: archives) }
        #expect(
            try await host.files.list(archives.directory).map(\.name)
                == ["shop.2.json", "shop.2.tar.gz.age", "shop.3.json", "shop.3.key", "shop.3.tar.gz.age"])

        let hub = host.hub
        _ = try await hub.register()
        try await archives.save(SnapshotDestination(clusterName: "shop"))
        let copier = SnapshotCopier(archives: archives, hub: hub, logger: host.logger)
        #expect(try await copier.copyAll() == false)
        #expect(
            try await archives.list().map { $0.failure }
                == Array(repeating: "cannot copy the archive: the link is down", count: 2))
        isReachable.withLock { $0 = true }
        #expect(try await copier.copyAll())
        #expect(try await archives.list().allSatisfy { $0.phase == .stored && $0.failure == nil })
        let requests = host.httpClient.calls.count
        #expect(try await copier.copyAll())
        #expect(host.httpClient.calls.count == requests, "an idle host sends nothing")

        try await archives.removeSecrets()
        #expect(try await archives.key(of: "shop.3") == nil)
        #expect(try await archives.destination() == nil)
    }
}
