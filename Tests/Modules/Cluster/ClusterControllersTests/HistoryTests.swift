import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@testable import ClusterControllers

/// Cleanup of a cluster's history after years of changes.
@Suite struct HistoryTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    private func revision(_ number: Int) -> ClusterRevision {
        var revision = ClusterRevision(namespace: "site", name: "edge-\(number)")
        revision.spec = ["clusterName": "edge", "epoch": 1, "sequence": JSONValue(number)]
        return revision
    }

    /// Returns the update that led to a revision from the one before it, or from `former`.
    private func update(
        _ number: Int, from former: Int? = nil, _ phase: ClusterUpdate.Phase = .completed, updatedHosts: Bool = false
    ) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "site", name: "edge-\(number)")
        update.spec = [
            "clusterName": "edge", "fromRevision": .string("edge-\(former ?? number - 1)"),
            "toRevision": .string("edge-\(number)"),
        ]
        update.phase = phase
        update.json["status", "startedAt"] = .string((Self.now + .seconds(number)).rfc3339)
        if updatedHosts { update.json["status", "hosts"] = [["name": "a", "phases": [["phase": "Done"]]]] }
        return update
    }

    /// Returns an API server with a cluster after many updates, of which only the first changed a host.
    private func server(
        current: Int, latest: Int, _ others: [any Resource] = [], _ change: (inout EdgeCluster) -> Void = { _ in }
    ) -> TestAPIServer {
        var server = TestAPIServer("hub")
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.json["status"] = ["owner": "Site"]
        cluster.currentRevision = "edge-\(current)"
        cluster.latestRevision = "edge-\(latest)"
        change(&cluster)
        server.put(cluster)
        for number in 1...latest { server.put(revision(number)) }
        for number in 2...current { server.put(update(number, updatedHosts: number == 2)) }
        for other in others { server.put(other) }
        return server
    }

    @Test("The entries of a layer's Secret are removed with the last revision that lists them")
    func prunesLayerSecrets() throws {
        var server = server(current: 11, latest: 11)
        for (number, keys) in [(1, ["old", "kept"]), (11, ["kept"])] {
            var layer = RevisionLayer(profile: "shop", name: "db", type: .addon)
            layer.secretKeys = keys
            var revision = revision(number)
            revision.layers = [layer]
            server.put(revision)
        }
        var secret = Secret(namespace: "site", name: ObjectName.layerSecret("db", of: "edge"))
        secret.encodedData = ["old": "YQ==", "kept": "Yg=="]
        server.put(secret)
        let key = EdgeCluster.key(namespace: "site", name: "edge")
        let outcome = RevisionHistoryReconciler(pruning: .originals).reconcile(key, in: server.snapshot, now: Self.now)
        for mutation in outcome.mutations { try server.perform(mutation, now: Self.now) }
        #expect(server.snapshot.list(Secret.self).map(\.encodedData) == [["kept": "Yg=="]])
    }

    /// Returns the numbers of the revisions and updates that remain when the reconciler has no more writes.
    private func remaining(
        after start: TestAPIServer, pruning store: RevisionHistoryReconciler.Store = .originals
    ) throws -> (revisions: [Int], updates: [Int]) {
        var server = start
        let reconciler = RevisionHistoryReconciler(pruning: store)
        let key = EdgeCluster.key(namespace: "site", name: "edge")
        while true {
            let mutations = reconciler.reconcile(key, in: server.snapshot, now: Self.now).mutations
            #expect(mutations.count <= 2 * RevisionHistoryReconciler.batchSize)
            for mutation in mutations { try server.perform(mutation, now: Self.now) }
            if mutations.isEmpty { break }
        }
        func numbers(_ kind: GroupKind) -> [Int] {
            server.snapshot.list(kind).compactMap { Int($0.name.dropFirst("edge-".count)) }.sorted()
        }
        return (numbers(ClusterRevision.groupKind), numbers(ClusterUpdate.groupKind))
    }

    @Test("Ten revisions are kept with their updates, and so are updates that show how long hosts take")
    func keepsTenRevisions() throws {
        let kept = try remaining(after: server(current: 30, latest: 30))
        #expect(kept.revisions == Array(21...30))
        #expect(kept.updates == [2] + Array(21...30))
    }

    @Test("A site keeps an update that was aborted before it started, until the hub no longer lists it as open")
    func keepsOpenUpdates() throws {
        var abandoned = update(12, from: 1, .aborted)
        abandoned.json["status", "startedAt"] = nil
        let unreported = try remaining(
            after: server(current: 2, latest: 30, [abandoned]) { $0.openUpdates = ["edge-12"] })
        #expect(unreported.revisions == [1, 2, 12] + Array(21...30))
        #expect(unreported.updates == [2, 12])
        let reported = try remaining(after: server(current: 2, latest: 30, [abandoned]))
        #expect(reported.revisions == [1, 2] + Array(21...30))
        #expect(reported.updates == [2])
    }

    @Test("A revision is kept while anything refers to it")
    func keepsReferencedRevisions() throws {
        var host = HostMachine(namespace: "site", name: "edge-a")
        host.labels = [WellKnown.clusterName: "edge"]
        host.running = HostState(revision: "edge-3", osVersion: "", osImage: "", osDigest: "", kubernetesVersion: "")
        var open = update(30, from: 7, .pendingApproval)
        open.plan.json = ["hosts": [["name": "a", "role": "worker", "impact": "Reboot", "from": "edge-5"]]]
        // The cluster still runs an old revision, although its spec has changed many times since.
        let kept = try remaining(after: server(current: 7, latest: 30, [host, open, update(9, from: 7, .aborted)]))
        #expect(kept.revisions == [3, 5, 6, 7, 9] + Array(21...30))
    }

    @Test(
        "A restored or paused cluster keeps its whole history",
        arguments: [
            ["metadata": ["annotations": [Annotation.restored: "2026-01-01T00:00:00Z"]]],
            ["spec": ["paused": true]],
        ] as [JSONValue])
    func keepsHistoryWhileSuspended(change: JSONValue) throws {
        let suspended = server(current: 30, latest: 30) { cluster in
            for part in change.objectValue ?? [:] {
                for field in part.value.objectValue ?? [:] { cluster.json[part.key, field.key] = field.value }
            }
        }
        #expect(try remaining(after: suspended).revisions.count == 30)
    }

    @Test("A site deletes no history before the pivot's importer has released the cluster")
    func keepsHistoryDuringImport() throws {
        var cluster = Cluster(namespace: "site", name: "edge")
        cluster.isPaused = true
        #expect(try remaining(after: server(current: 30, latest: 30), pruning: .copies).revisions.count == 30)
        #expect(
            try remaining(after: server(current: 30, latest: 30, [cluster]), pruning: .copies).revisions.count == 30)
        cluster.isPaused = false
        #expect(
            try remaining(after: server(current: 30, latest: 30, [cluster]), pruning: .copies).revisions.count == 10)
    }
}
