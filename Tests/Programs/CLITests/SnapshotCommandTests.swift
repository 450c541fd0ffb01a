import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@Suite("corbel snapshot against a hub", .timeLimit(.minutes(5)))
struct SnapshotCommandTests {
    @Test("A snapshot is requested, listed, downloaded once it is stored, and deleted")
    func managesSnapshot() async throws {
        try await TestHub.run { hub in
            try await hub.write("site.yaml", Samples.profile() + "---\n" + Samples.cluster)
            _ = try await hub.corbel("apply", "--no-wait", "-f", "site.yaml")
            let created = try await hub.corbel("snapshot", "create", "site", "--name", "one", "--no-wait")
            #expect(created.results == "etcdsnapshot.corbel.dev/site.one requested\n", "\(created.progress)")
            #expect(try await hub.corbel("snapshot", "list", "site").results.contains("waiting for the site"))
            #expect(try await hub.corbel("snapshot", "download", "site.one").progress.contains("not been copied"))

            var snapshot = EtcdSnapshot(
                try await hub.client.get(EtcdSnapshot.key(namespace: "default", name: "site.one")))
            snapshot.phase = .stored
            snapshot.digest = try await hub.pushSystemImage()
            snapshot.bytes = 1
            _ = try await hub.client.updateStatus(snapshot, by: "test")
            let download = try await hub.corbel("snapshot", "download", "site.one")
            #expect(download.results.contains("/site.one.tar.age"), "\(download.progress)")
            #expect(try await hub.corbel("snapshot", "delete", "site.one", "--yes", "--no-wait").code == 0)
            #expect(try await hub.client.get(snapshot.key).isDeleting)
        }
    }
}
