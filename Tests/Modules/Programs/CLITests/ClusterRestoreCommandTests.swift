import CorbelAPI
import ResourceClient
import Revisions
import Testing

@testable import CLI

@Suite("corbel cluster restore against a hub")
struct ClusterRestoreCommandTests {
    /// Creates the cluster `site`, its host, and a stored snapshot with its revision.
    private func prepare(_ hub: TestHub) async throws {
        let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
        try #require(applied.code == 0, "\(applied)")
        var host = EdgeHost(namespace: "default", name: "host-1")
        host.isApproved = true
        host.consumerCluster = "site"
        _ = try await hub.client.create(host, by: "test")
        let content: JSONValue = [
            "clusterName": "site", "distribution": "kubeadm", "kubernetesVersion": "1.33.6",
            "os": ["pack": "os", "version": "1.0.0", "image": "os"], "layers": [],
        ]
        let revision = ClusterRevision(
            resolved: ResolvedRevision(spec: content), namespace: "default", epoch: 1, sequence: 1)
        _ = try await hub.client.create(revision, by: "test")
        var snapshot = EtcdSnapshot(namespace: "default", name: "site.one")
        snapshot.clusterName = "site"
        snapshot = try await hub.client.create(snapshot, by: "test")
        snapshot.phase = .stored
        snapshot.clusterRevision = revision.name
        snapshot.recipient = "age1" + String(repeating: "q", count: 58)
        _ = try await hub.client.updateStatus(snapshot, by: "test")
    }

    @Test("The command plans, needs the key, and starts one restore, which is not deleted once it resets hosts")
    func startsRestore() async throws {
        try await TestHub.run { hub in
            try await prepare(hub)
            let plan = try await hub.corbel("cluster", "restore", "site", "--snapshot=one", "--dry-run", "-o", "json")
            #expect(try plan.json["firstHost"] == "host-1", "\(plan)")
            let unconfirmed = try await hub.corbel("cluster", "restore", "site", "--no-wait")
            #expect(unconfirmed.code == 1 && unconfirmed.progress.contains("pass --yes"), "\(unconfirmed)")
            let keyless = try await hub.corbel("cluster", "restore", "site", "--yes", "--no-wait")
            #expect(keyless.code == 1 && keyless.progress.contains("--key FILE"), "\(keyless)")
            #expect(try await hub.client.list(ClusterRestore.self).isEmpty)

            try await hub.write("age.key", "# public key: age1\nAGE-SECRET-KEY-1TEST\n")
            for _ in 0..<2 {
                let run = try await hub.corbel("cluster", "restore", "site", "--key", "age.key", "--yes", "--no-wait")
                #expect(run.code == 0 && !(run.progress + run.results).contains("KEY-1TEST"), "\(run)")
            }
            let restores = try await hub.client.list(ClusterRestore.self)
            var restore = try #require(restores.first)
            #expect(restores.count == 1 && restore.ownerReferences.map(\.name) == ["site"])
            #expect(try await hub.corbel("explain", "site").results.contains("from site.one is Preparing"))
            let removal = try await hub.corbel("snapshot", "delete", "site.one", "--no-wait")
            #expect(removal.code == 1 && removal.progress.contains("uses it"), "\(removal)")

            var other = ClusterRestore(namespace: "default", name: "other")
            other.spec = ["clusterName": "site", "snapshotName": "site.two", "hostName": "host-2"]
            let refusal = await #expect(throws: StatusError.self) { try await hub.client.create(other, by: "test") }
            #expect(refusal?.causes.map(\.field) == ["spec.snapshotName", "spec.hostName"])

            restore.phase = .resetting
            _ = try await hub.client.updateStatus(restore, by: "test")
            let deletion = try await hub.corbel("delete", "clusterrestore", restore.name)
            #expect(deletion.code == 1 && deletion.progress.contains("can no longer be cancelled"), "\(deletion)")
        }
    }
}
