import APIMachinery
import CorbelAPI
import KubeClient
import ResourceClient
import Revisions
import Testing

@testable import Planning

@Suite("corbel cluster move between two hubs")
struct ClusterMoveTests {
    private static let key = EdgeCluster.key(namespace: "default", name: "site")
    /// A layer whose content depends on the hub's key, and on the cluster's UID.
    private static let layer = """
          - name: till
            type: addon
            manifests:
            - name: password
              content: |
                apiVersion: v1
                kind: Secret
                metadata: {name: till, namespace: default}
                stringData: {password: "of-{{ .corbel.system.cluster.uid }}"}

        """

    private func addHost(to hub: TestHub, key: String) async throws {
        var host = EdgeHost(namespace: "default", name: "host-1")
        host.isApproved = true
        host.consumerCluster = "site"
        host = try await hub.client.create(host, by: "test")
        let status = EdgeHost.mergePatch {
            $0.publicKeyDigest = String(repeating: key, count: 64)
            $0.certificateExpiry = Timestamp(seconds: 0)
        }
        _ = try await hub.client.patch(
            host.key, .merge, status, subresource: .status, WriteOptions(fieldManager: "test"))
    }

    private func addPivotedCluster(to hub: TestHub) async throws {
        let files =
            Samples.profile().replacing("type: infra", with: "type: full") + Self.layer + "---\n" + Samples.cluster
        let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: files)
        try #require(applied.code == 0, "\(applied)")
        try await addHost(to: hub, key: "a")
        var cluster = EdgeCluster(try await hub.client.get(Self.key))
        let resolution = try await hub.planning().resolve(hub.planSnapshot().input(for: cluster).request)
        guard case .resolved(let resolved) = resolution else { throw StatusError(.invalid, "\(resolution)") }
        let revision = try await hub.client.create(
            ClusterRevision.next(for: resolved, of: cluster, after: nil), by: "test")
        var update = Samples.update()
        update.toRevision = revision.name
        update = try await hub.client.create(update, by: "test")
        update.phase = .completed
        _ = try await hub.client.updateStatus(update, by: "test")
        cluster.status = [
            "owner": "Site", "epoch": 2, "pivot": ["step": "Deleted"], "members": ["host-1"],
            "controlPlaneMembers": ["host-1"], "membersGeneration": 1,
        ]
        cluster.currentRevision = revision.name
        cluster.latestRevision = revision.name
        for type in [ConditionType.profilesResolved, .hostsClaimed] {
            cluster.set(Condition(type, .isTrue, reason: .valid), now: Timestamp(seconds: 0))
        }
        _ = try await hub.client.updateStatus(cluster, by: "test")
    }

    private func move(from source: TestHub, to target: TestHub, _ flag: String) async throws -> CommandLineRun {
        try await source.corbel(
            "cluster", "move", "site", "--to-kubeconfig", target.directory + "/admin.kubeconfig", "--hub-url",
            target.url,
            "--timeout", "60s", flag)
    }

    private func check(from source: TestHub, to target: TestHub) async throws {
        try await addPivotedCluster(to: source)
        try await addHost(to: target, key: "b")
        let blocked = try await move(from: source, to: target, "--dry-run")
        #expect(blocked.code == 1 && blocked.progress.contains("another host named host-1"), "\(blocked)")
        try await target.client.delete(EdgeHost.key(namespace: "default", name: "host-1"))
        try await addHost(to: target, key: "a")

        let moved = try await move(from: source, to: target, "--no-wait")
        try #require(moved.code == 0 && moved.results.contains("yet to follow: host-1"), "\(moved)")
        let arrived = EdgeCluster(try await target.client.get(Self.key))
        let updates = try await target.client.list(ClusterUpdate.self).map { $0.phase }
        #expect(!arrived.isMoving && arrived.epoch == 3 && updates == [.completed])

        let change = Samples.cluster.replacing("version: 1.0.0", with: "version: latest")
        let refused = try await source.corbel("apply", "--no-wait", "-f", "-", input: change)
        #expect(refused.code == 1 && refused.progress.contains("has moved to \(target.url)"), "\(refused)")
        let accepted = try await target.corbel("apply", "--no-wait", "-f", "-", input: change)
        #expect(accepted.code == 0, "\(accepted)")
        let late = try await source.corbel("cluster", "move", "site", "--abort")
        #expect(late.code == 1 && late.progress.contains("is committed"), "\(late)")
    }

    @Test("The target resolves the same revision, and only it accepts changes afterwards")
    func moves() async throws {
        try await TestHub.run { source in
            try await TestHub.run(hasControllers: true) { try await check(from: source, to: $0) }
        }
    }

    @Test("An error about the target names the target's options")
    func namesOptions() async throws {
        try await TestHub.run { hub in
            let cases = [("none", "pass it with --to-kubeconfig\n"), ("admin.kubeconfig", "one with --to-context")]
            for (file, advice) in cases {
                let run = try await hub.corbel(
                    "cluster", "move", "site", "--to-kubeconfig", "\(hub.directory)/\(file)", "--to-context", "none")
                #expect(run.progress.contains(advice) && !run.progress.contains("--kubeconfig"), "\(run)")
            }
        }
    }
}
