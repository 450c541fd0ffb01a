import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@Suite("corbel snapshot against a hub", .timeLimit(.minutes(5)))
struct SnapshotCommandTests {
    @Test("A missing cluster and a missing key of the bucket are errors")
    func reportsMissingObjects() async throws {
        try await TestHub.run { hub in
            #expect(try await hub.corbel("snapshot", "list", "site").code == 1)
            let backup = "  backup: {s3: {url: 'https://s3.example.com/backups', credentialsFrom: {name: key}}}\n"
            let site = Samples.profile() + "---\n" + Samples.cluster + backup
            let refused = try await hub.corbel("plan", "-f", "-", input: site)
            #expect(refused.code == 1 && refused.progress.contains("the Secret key does not exist"), "\(refused)")
            let key = """
                ---
                {apiVersion: v1, kind: Secret, metadata: {name: key},
                 stringData: {AWS_ACCESS_KEY_ID: a, AWS_SECRET_ACCESS_KEY: b}}
                """
            let accepted = try await hub.corbel("plan", "-f", "-", input: site + key)
            #expect(accepted.code == 2, "\(accepted)")
        }
    }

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
            #expect(download.results.contains("/site.one.tar.gz.age"), "\(download.progress)")
            #expect(try await hub.corbel("snapshot", "delete", "site.one", "--yes", "--no-wait").code == 0)
            #expect(try await hub.client.get(snapshot.key).isDeleting)
        }
    }
}
