import ControlLoop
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
        _ number: Int, from former: Int? = nil, _ phase: ClusterUpdate.Phase = .completed, tookHosts: Bool = false
    ) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "site", name: "edge-\(number)")
        update.spec = [
            "clusterName": "edge", "fromRevision": .string("edge-\(former ?? number - 1)"),
            "toRevision": .string("edge-\(number)"),
        ]
        update.phase = phase
        update.json["status", "startedAt"] = .string((Self.now + .seconds(number)).rfc3339)
        if tookHosts { update.json["status", "hosts"] = [["name": "a", "phases": [["phase": "Done"]]]] }
        return update
    }

    /// Returns a plane with a cluster after many updates, of which only the first one changed its host.
    private func plane(
        current: Int, latest: Int, _ others: [any Resource] = [], _ change: (inout EdgeCluster) -> Void = { _ in }
    ) -> TestPlane {
        var plane = TestPlane("hub")
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.json["status"] = ["plane": "Site"]
        cluster.currentRevision = "edge-\(current)"
        cluster.latestRevision = "edge-\(latest)"
        change(&cluster)
        plane.put(cluster)
        for number in 1...latest { plane.put(revision(number)) }
        for number in 2...current { plane.put(update(number, tookHosts: number == 2)) }
        for other in others { plane.put(other) }
        return plane
    }

    /// Returns the numbers of the revisions and updates that remain when the reconciler has no more writes.
    private func remaining(after start: TestPlane, isAtSite: Bool = false) throws -> (revisions: [Int], updates: [Int])
    {
        var plane = start
        let reconciler = RevisionHistoryReconciler(isAtSite: isAtSite)
        let key = EdgeCluster.key(namespace: "site", name: "edge")
        while true {
            let mutations = reconciler.reconcile(key, in: plane.snapshot, now: Self.now).mutations
            #expect(mutations.count <= 2 * RevisionHistoryReconciler.step)
            for intent in mutations { try plane.perform(intent, now: Self.now) }
            if mutations.isEmpty { break }
        }
        func numbers(_ kind: GroupKind) -> [Int] {
            plane.snapshot.list(kind).compactMap { Int($0.name.dropFirst("edge-".count)) }.sorted()
        }
        return (numbers(ClusterRevision.groupKind), numbers(ClusterUpdate.groupKind))
    }

    @Test("Ten revisions are kept with their updates, and so are updates that show how long hosts take")
    func keepsTen() throws {
        let left = try remaining(after: plane(current: 30, latest: 30))
        #expect(left.revisions == Array(21...30))
        #expect(left.updates == [2] + Array(21...30))
    }

    @Test("An update that was aborted before it began stays at its site until the hub knows about that")
    func keepsOpenUpdates() throws {
        var abandoned = update(12, from: 1, .aborted)
        abandoned.json["status", "startedAt"] = nil
        let unreported = try remaining(
            after: plane(current: 2, latest: 30, [abandoned]) { $0.openUpdates = ["edge-12"] })
        #expect(unreported.revisions == [1, 2, 12] + Array(21...30))
        #expect(unreported.updates == [2, 12])
        let reported = try remaining(after: plane(current: 2, latest: 30, [abandoned]))
        #expect(reported.revisions == [1, 2] + Array(21...30))
        #expect(reported.updates == [2])
    }

    @Test("A revision is kept while anything refers to it")
    func keepsReferenced() throws {
        var host = HostMachine(namespace: "site", name: "edge-a")
        host.labels = [WellKnown.clusterName: "edge"]
        host.running = HostState(revision: "edge-3", osVersion: "", osImage: "", osDigest: "", kubernetesVersion: "")
        var open = update(30, from: 7, .pendingApproval)
        open.plan = ["hosts": [["name": "a", "role": "worker", "impact": "Reboot", "from": "edge-5"]]]
        // The cluster still runs an old revision, although its intent has changed many times since.
        let left = try remaining(after: plane(current: 7, latest: 30, [host, open, update(9, from: 7, .aborted)]))
        #expect(left.revisions == [3, 5, 6, 7, 9] + Array(21...30))
    }

    @Test(
        "A restored or paused cluster keeps its whole history",
        arguments: [
            ["metadata": ["annotations": [Annotation.restored: "2026-01-01T00:00:00Z"]]],
            ["spec": ["paused": true]],
        ] as [JSONValue])
    func keepsEverything(change: JSONValue) throws {
        let resting = plane(current: 30, latest: 30) { cluster in
            for part in change.objectValue ?? [:] {
                for field in part.value.objectValue ?? [:] { cluster.json[part.key, field.key] = field.value }
            }
        }
        #expect(try remaining(after: resting).revisions.count == 30)
    }

    @Test("A site deletes no history before the pivot's importer has released the cluster")
    func leavesImportAlone() throws {
        var cluster = Cluster(namespace: "site", name: "edge")
        cluster.isPaused = true
        #expect(try remaining(after: plane(current: 30, latest: 30), isAtSite: true).revisions.count == 30)
        #expect(try remaining(after: plane(current: 30, latest: 30, [cluster]), isAtSite: true).revisions.count == 30)
        cluster.isPaused = false
        #expect(try remaining(after: plane(current: 30, latest: 30, [cluster]), isAtSite: true).revisions.count == 10)
    }

    @Test("An update that is still open at a restored hub does not start again if its site is past it")
    func supersedesFinished() throws {
        let restored = "2026-01-01T00:00:00Z"
        var site = EdgeCluster(namespace: "site", name: "edge")
        site.json["status"] = ["plane": "Site", "epoch": 2, "currentRevision": "edge-9"]
        var cluster = site
        cluster.epoch = 3
        cluster.finalizers = [Finalizer.edgeCluster]
        cluster.annotations = [Annotation.restored: restored]
        cluster.siteReport = SiteReport(of: site, to: cluster, hub: Snapshot(), site: Snapshot())
        var open = update(5, .progressing)
        open.annotations = [Annotation.restored: restored]
        let objects: [any Resource] = [cluster, open, revision(5), revision(9)]
        let snapshot = Snapshot(objects.map { Unstructured($0) })
        let mutations = RestoredCluster(cluster, in: snapshot, now: Self.now).outcome.mutations
        guard case .updateStatus(let written)? = mutations.first else {
            Issue.record("\(mutations)")
            return
        }
        #expect(ClusterUpdate(written).phase == .superseded)
        #expect(!mutations.contains { if case .update = $0 { true } else { false } })
    }
}
