import CorbelAPI
import ResourceClient
import Testing
import WebUI

@testable import Console

@Suite("Restoring a cluster in the console")
struct RestorePageTests {
    private static let form = "/clusters/default/site/restore"

    /// Returns a console with the cluster `site`, whose only host is unreachable, its snapshot, and a free host.
    private func makeConsole() async throws -> TestConsole {
        let console = try await TestConsole()
        try await console.put(Samples.cluster("site", ["owner": "Site"]))
        var lost = Samples.host("site-a", of: "site")
        lost.set(Condition(.reachable, .isFalse, reason: "NoHeartbeat"), now: Timestamp(seconds: 1_800_000_000))
        try await console.put(lost)
        try await console.put(Samples.host("new"))
        var revision = ClusterRevision(namespace: "default", name: "r1")
        revision.spec = [
            "clusterName": "site", "epoch": 1, "sequence": 1, "distribution": "kubeadm", "kubernetesVersion": "1.33.6",
            "os": ["pack": "os", "version": "1.0.0", "image": "os"], "layers": [],
        ]
        _ = try await console.client.create(revision, by: "test")
        var snapshot = EtcdSnapshot(namespace: "default", name: "site.one")
        snapshot.clusterName = "site"
        snapshot.phase = .stored
        snapshot.clusterRevision = "r1"
        snapshot.recipient = "age1" + String(repeating: "q", count: 58)
        try await console.put(snapshot)
        return console
    }

    @Test("A restore starts only after its plan was shown and confirmed, and can then be cancelled")
    func restoresOnNewHost() async throws {
        let console = try await makeConsole()
        #expect(await console.get(Self.form).main.contains("Replace it with new"))
        let refused = await console.post(Self.form, ["snapshot": "site.one"])
        #expect(refused.main.contains("no host of the control plane is left"))

        var fields = ["snapshot": "site.one", "replace-site-a": "new", "confirmation": "site"]
        let review = await console.post(Self.form, fields)
        #expect(review.main.contains("new replaces site-a") && review.location == nil)
        fields["reviewed"] = review.hiddenFields["reviewed"]
        #expect(await console.post(Self.form, fields).main.contains("Enter the private key"))
        #expect(try await console.client.list(ClusterRestore.self).isEmpty)

        fields["key"] = "AGE-SECRET-KEY-1TEST"
        let page = try #require(await console.post(Self.form, fields).location)
        let restore = try #require(try await console.client.list(ClusterRestore.self).first)
        #expect(restore.hostName == "new" && restore.lostHosts == ["site-a"])
        let key = try await console.client.find(Secret.self, namespace: "default", name: restore.keySecretName)
        #expect(key?.ownerReferences.map(\.uid) == [restore.uid])
        let cluster = try await console.client.find(EdgeCluster.self, namespace: "default", name: "site")
        #expect(cluster?.controlPlanePool?.hosts == ["new"])
        #expect(await console.get("/clusters/default/site").main.contains("is being restored"))
        #expect(await console.get(page).main.contains("Test the snapshot"))

        _ = await console.post(page + "/cancel")
        #expect(try await console.client.list(ClusterRestore.self).isEmpty)
    }
}
