import ClusterControllers
import CorbelAPI
import EffectsLinux
import KubeClient
import PKI
import ResourceClient
import Revisions
import Snapshots
import Testing

@Suite("corbel cluster restore at a hub that does not have the cluster", .timeLimit(.minutes(5)))
struct SnapshotImportTests {
    private static let key = EdgeCluster.key(namespace: "default", name: "site")

    /// Writes the files `archive` and `key` of a cluster on the host `old`, and registers the host `new`.
    private func prepare(_ hub: TestHub) async throws {
        let identity = AgeIdentity()
        let secrets = ["values", "unrelated"].map { name in
            var secret = Secret(namespace: "default", name: name)
            secret.encodedData = ["password": "c2VjcmV0"]
            return secret
        }
        var cluster = EdgeCluster(namespace: "default", name: "site")
        cluster.spec = [
            "profiles": [["name": "base", "version": "1.0.0"]], "variablesFrom": [["name": "values"]],
            "pools": [["name": "control-plane", "role": "control-plane", "hosts": ["old"]]],
        ]
        cluster.snapshotRequests.origin = try SavedCluster.seal(origin: secrets[0], for: identity.recipient)
        let content: JSONValue = [
            "clusterName": "site", "distribution": "kubeadm", "kubernetesVersion": "1.33.6",
            "os": ["pack": "os", "version": "1.0.0", "image": "os"], "layers": [],
        ]
        var revision = ClusterRevision(
            resolved: ResolvedRevision(spec: content), namespace: "default", epoch: 4, sequence: 1)
        revision.signature = "b3RoZXI="
        var snapshot = EtcdSnapshot(namespace: "default", name: "site.one")
        snapshot.clusterName = "site"
        snapshot.trigger = .schedule
        snapshot.clusterRevision = revision.name
        let objects = [Unstructured(cluster), Unstructured(revision)] + secrets.map { Unstructured($0) }
        try await hub.write("key", identity.secretText)
        try await hub.write("db", "data")
        _ = try await SnapshotArchive(files: LinuxFiles()).write(
            snapshot, of: SavedCluster(objects: objects), database: hub.directory + "/db", credentials: [:],
            to: hub.directory + "/archive", for: identity.recipient)
        var host = EdgeHost(namespace: "default", name: "new")
        host.isApproved = true
        host = try await hub.client.create(host, by: "test")
        host.certificateExpiry = Timestamp(seconds: 4_000_000_000)
        _ = try await hub.client.updateStatus(host, by: "test")
    }

    @Test("An archive and its key create the cluster, and so does the hub's snapshot once the cluster is deleted")
    func importsCluster() async throws {
        try await TestHub.run { hub in
            func restore(_ options: String...) async throws -> CommandLineRun {
                let words = ["cluster", "restore", "site", "--yes", "--no-wait"]
                return try await CommandLineRun(words + options, in: hub.directory, input: "")
            }
            try await prepare(hub)
            #expect(try await restore().progress.contains("--from"))
            #expect(try await restore("--from=archive").progress.contains("--key FILE"))
            #expect(try await restore("--from=archive", "--key=key").progress.contains("--replace old=NEW"))
            let early = try await restore("--from=archive", "--key=key", "--replace=old=new")
            #expect(early.progress.contains("lacks the profile base"), "\(early)")
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.profile())
            let plan = try await restore("--from=archive", "--key=key", "--replace=old=new", "--dry-run")
            #expect(plan.results.contains("Its hosts are new."), "\(plan)")
            #expect(try await !hub.client.exists(Self.key))

            for _ in 1...2 {
                let run = try await restore("--from=archive", "--key=key", "--replace=old=new")
                try #require(run.code == 0, "\(run)")
            }
            let restores = try await hub.client.list(ClusterRestore.self)
            #expect(restores.map { $0.hostName } == ["new"])
            let secrets = try await hub.client.list(Secret.self, namespace: "default").map(\.name)
            #expect(secrets.filter { !$0.hasSuffix(".key") } == ["site.origin", "site.snapshot-key", "values"])

            for restore in restores { try await hub.client.delete(restore.key) }
            try await hub.client.delete(Self.key)
            let again = try await restore("--replace=old=new")
            try #require(again.code == 0, "\(again)")
            let cluster = EdgeCluster(try await hub.client.get(Self.key))
            let revisions = try await hub.client.list(ClusterRevision.self)
            #expect(cluster.awaitsRestore && revisions.map { $0.controllerReference?.uid } == [cluster.uid])
        }
    }
}
