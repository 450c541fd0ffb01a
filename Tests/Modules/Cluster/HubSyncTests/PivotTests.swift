import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import HubSync
import Testing

@Suite struct PivotTests {
    /// Returns a world in which the hub has sealed the objects of a cluster of three.
    private func sealed() -> TestWorld {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        for _ in 0..<30 where PivotStatus(of: world.edgeCluster) == nil { world.step(pivots: false) }
        return world
    }

    /// Returns what the hub writes before the pivot while the only Machine is being deleted, and its HostMachine
    /// as well if `host` is `true`.
    private func mutationsWhileDeleting(host: Bool) throws -> (mutations: [Mutation], snapshot: Snapshot, TestWorld) {
        let world = sealed()
        var snapshot = world.hub.snapshot
        var edgeCluster = world.edgeCluster
        edgeCluster.json["status", "pivot"] = nil
        snapshot.insert(Unstructured(edgeCluster))
        let kinds = host ? [Machine.groupKind, HostMachine.groupKind] : [Machine.groupKind]
        for kind in kinds {
            var object = try #require(snapshot.list(kind).first)
            object.json["metadata", "deletionTimestamp"] = "2027-01-15T08:00:00Z"
            snapshot.insert(object)
        }
        return (PivotReconciler().reconcile(edgeCluster.key, in: snapshot, now: world.now).mutations, snapshot, world)
    }

    @Test("A site gets the Secret with the name of its user data only if it is the cluster's own")
    func copiesOnlyOwnUserData() {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.spec["userDataFrom"] = ["name": "cloud-init"]
        for (owner, count) in [("edge", 1), ("other", 0)] {
            var secret = Secret(namespace: "site", name: "edge-user-data")
            secret.labels[WellKnown.clusterName] = owner
            let bundle = PivotBundle(of: cluster, in: Snapshot([Unstructured(cluster), Unstructured(secret)]))
            #expect(bundle.copied.count { $0.hasKind(Secret.groupKind) } == count)
        }
    }

    @Test("A Machine that is being deleted delays the pivot, and the Cluster is not paused until it is gone")
    func awaitsDeletions() throws {
        var (writes, snapshot, world) = try mutationsWhileDeleting(host: true)
        guard writes.count == 1, case .update(let object)? = writes.first else {
            Issue.record("\(writes)")
            return
        }
        #expect(object.groupKind == Cluster.groupKind && !Cluster(json: object.json).isPaused)
        snapshot.insert(object)
        let next = PivotReconciler().reconcile(world.edgeCluster.key, in: snapshot, now: world.now)
        #expect(next.mutations.isEmpty)
    }

    @Test("The only member of etcd cannot be deleted before the pivot, and moves to the site without its deletion")
    func movesOnlyMember() throws {
        let (mutations, snapshot, world) = try mutationsWhileDeleting(host: false)
        guard mutations.count == 1, case .updateStatus(let object)? = mutations.first else {
            Issue.record("\(mutations)")
            return
        }
        #expect(PivotStatus(of: EdgeCluster(json: object.json))?.step == .sealed)
        let moved = PivotBundle(of: world.edgeCluster, in: snapshot).moved
        #expect(moved.filter(\.isDeleting).isEmpty)
    }

    @Test("The Cluster is paused with the revision that its first host runs, even if a later one was recorded")
    func pausesWithFirstRevision() throws {
        let world = sealed()
        var snapshot = world.hub.snapshot
        var edgeCluster = world.edgeCluster
        edgeCluster.json["status", "pivot"] = nil
        snapshot.insert(Unstructured(edgeCluster))
        var cluster = try #require(snapshot.list(Cluster.self).first)
        let revision = cluster.annotations[Annotation.revision]
        cluster.isPaused = false
        cluster.annotations[Annotation.revision] = "edge-1-2-later"
        snapshot.insert(Unstructured(cluster))
        let mutations = PivotReconciler().reconcile(edgeCluster.key, in: snapshot, now: world.now).mutations
        guard mutations.count == 1, case .update(let object)? = mutations.first else {
            Issue.record("\(mutations)")
            return
        }
        #expect(Cluster(json: object.json).isPaused)
        #expect(revision != nil && object.annotations[Annotation.revision] == revision)
    }

    @Test("A pivot takes every step in order")
    func takesStepsInOrder() {
        var world = sealed()
        var steps: [PivotStatus.Step] = []
        for _ in 0..<60 {
            if let step = PivotStatus(of: world.edgeCluster)?.step, steps.last != step { steps.append(step) }
            world.pivot()
            // In a whole round of the world, the hub would take several steps.
            let outcome = PivotReconciler().reconcile(world.edgeCluster.key, in: world.hub.snapshot, now: world.now)
            for mutation in outcome.mutations { try? world.hub.perform(mutation, now: world.now) }
        }
        #expect(steps == [.sealed, .imported, .committed, .released, .deleted])
    }

    @Test(
        "A pivot that is interrupted after any number of the importer's writes resumes and completes",
        arguments: [0, 1, 2, 4, 6, 8, 11])
    func resumesInterruptedImport(writes: Int) {
        var world = sealed()
        for _ in 0..<writes { world.pivot() }
        // While the importer is down, the hub continues by itself, but must not commit without its report.
        for _ in 0..<3 { world.step(pivots: false) }
        world.run(rounds: 80) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running)
        #expect(world.edgeCluster.epoch == 2)
        #expect(PivotKinds.all.allSatisfy { world.hub.snapshot.list($0).isEmpty })
        #expect(world.site.snapshot.list(Machine.self).map(\.name) == ["edge-a", "edge-b", "edge-c"])
    }

    @Test("A lost link suspends the pivot, and hub and site leave the objects alone")
    func resumesAfterLinkLoss() {
        var world = sealed()
        world.pivot()
        world.pivot()
        world.linkIsUp = false
        let before = world.hub.snapshot.list(Machine.self)
        for _ in 0..<20 { world.step() }
        #expect(world.hub.snapshot.list(Machine.self) == before)
        #expect(PivotStatus(of: world.edgeCluster)?.step == .sealed)
        #expect(world.edgeCluster.owner == .hub)
        world.linkIsUp = true
        world.run(rounds: 80) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running)
    }

    @Test("While the link is down, the cluster reports only what the pivot waits for")
    func reportsPivotWait() {
        var world = sealed()
        world.linkIsUp = false
        for _ in 0..<20 { world.step() }
        let waits = world.edgeCluster.json["status", "waits"]?.arrayValue ?? []
        #expect(waits.compactMap { $0["reason"]?.stringValue } == ["PivotImport"], "\(waits)")
        world.linkIsUp = true
        world.run(rounds: 80) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.json["status", "waits"] == nil)
    }

    @Test("Status moves with the objects, and owner references get the new UIDs")
    func carriesStatus() {
        var world = sealed()
        let before = world.hub.get(EdgeControlPlane.self, "edge-control-plane")
        for _ in 0..<30 { world.pivot() }
        let after = world.site.get(EdgeControlPlane.self, "edge-control-plane")
        #expect(after?.status == before?.status && before?.isInitialized == true)
        let cluster = world.site.get(Cluster.self, "edge")
        #expect(after?.controllerReference?.uid == cluster?.uid)
        #expect(cluster?.isPaused == true)
        #expect(before?.uid != after?.uid)
    }

    @Test("The cluster is sealed in the form in which the site's API server stores it")
    func sealsStoredForm() {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.spec = ["variables": ["ratio": 1.0, "share": 0.5, "proxy": .null]]
        let bundle = PivotBundle(of: cluster, in: Snapshot([Unstructured(cluster)]))
        #expect(bundle.copied.map(\.spec) == [["variables": ["ratio": 1, "share": 0.5]]])
    }

    @Test("A cluster and its Secrets can move to a site that does not have their owners")
    func dropsForeignOwners() {
        var world = sealed()
        var owner = ConfigMap(namespace: "site", name: "inventory")
        owner.uid = "1"
        world.hub.put(owner)
        world.hub.change(EdgeCluster.self, "edge") {
            $0.ownerReferences = [OwnerReference(to: owner, isController: false)]
        }
        world.run(rounds: 80) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running, "\(world.waitReasons)")
    }

    @Test("An object that changes after the seal invalidates earlier reports")
    func reseals() {
        var world = sealed()
        for _ in 0..<30 { world.pivot() }
        let reported = PivotStatus(of: world.edgeCluster)?.importedDigest
        #expect(reported != nil)
        world.hub.change(HostMachine.self, "edge-a") { $0.json["status", "resources"] = ["cpu": 5] }
        world.step(pivots: false)
        let status = PivotStatus(of: world.edgeCluster)
        #expect(status?.step == .sealed && status?.importedDigest == nil && status?.digest != reported)
        world.run(rounds: 80) { $0.edgeCluster.phase == .running }
        #expect(world.site.get(HostMachine.self, "edge-a")?.json["status", "resources", "cpu"] == 5)
    }

    @Test("Without the UIDs of its Secrets, nobody can check a guess at their content against the digest of a pivot")
    func saltsDigest() {
        let world = sealed()
        var snapshot = world.hub.snapshot
        for var secret in snapshot.list(Secret.groupKind) {
            secret.uid += "-other"
            snapshot.insert(secret)
        }
        let digests = [world.hub.snapshot, snapshot].map { PivotBundle(of: world.edgeCluster, in: $0).digest }
        #expect(digests[0] != digests[1])
    }

    @Test("An abort before the commit returns the cluster to the hub, and its epoch is not used again")
    func abortsBeforeCommit() {
        var world = sealed()
        for _ in 0..<5 { world.pivot() }
        world.edit { $0.annotations[Annotation.abortPivot] = "" }
        for _ in 0..<20 { world.step() }
        #expect(PivotStatus(of: world.edgeCluster)?.step == .aborted)
        #expect(world.hub.get(Cluster.self, "edge")?.isPaused == false)
        #expect(world.site.snapshot.list(Cluster.self).isEmpty, "the copies are gone")
        world.edit { $0.annotations[Annotation.abortPivot] = nil }
        world.run(rounds: 80) { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running)
        #expect(world.edgeCluster.epoch == 3)
    }

    @Test("An abort removes the site's copies even if the hub has deleted the originals in the meantime")
    func abortsWithoutBundle() throws {
        var world = sealed()
        for _ in 0..<5 { world.pivot() }
        #expect(!world.site.snapshot.list(Machine.self).isEmpty)
        var aborted = world.edgeCluster
        aborted.json["status", "pivot", "step"] = "Aborted"
        let empty = PivotBundle(moved: [], copied: [])
        for _ in 0..<10 {
            let next = PivotImport(bundle: empty, cluster: aborted, site: world.site.snapshot)?.next
            guard case .write(let mutations)? = next else { break }
            for mutation in mutations { _ = try world.site.perform(mutation, now: world.now) }
        }
        // The site's own Secrets may stay.
        let kinds = PivotKinds.all.filter { $0 != Secret.groupKind }
        #expect(kinds.allSatisfy { world.site.snapshot.list($0).isEmpty })
        #expect(world.site.get(EdgeCluster.self, "edge") == nil)
    }

    @Test("A hub that was lost before its pivot had ended cannot lower the epoch that a restored hub has set")
    func ignoresOutdatedCommit() {
        var lost = EdgeCluster(namespace: "site", name: "edge")
        let pivot = PivotStatus(step: .committed, epoch: 2, digest: "d")
        lost.json["status"] = ["owner": "Site", "epoch": 2, "pivot": pivot.json]
        var held = lost
        held.epoch = 3
        let bundle = PivotBundle(moved: [], copied: [])
        let importer = PivotImport(bundle: bundle, cluster: lost, site: Snapshot([Unstructured(held)]))
        #expect(importer?.next == .finished)
    }

    @Test("A report from another epoch or after the commit is rejected")
    func rejectsStaleReports() {
        var status = PivotStatus(step: .sealed, epoch: 4, digest: "d")
        #expect(throws: StatusError.self) { try status.recordImport(digest: "d", epoch: 3) }
        #expect(throws: StatusError.self) { try status.recordRelease(epoch: 4) }
        status.step = .committed
        #expect(throws: StatusError.self) { try status.recordImport(digest: "d", epoch: 4) }
    }

    @Test("The pivot waits until the first host has the layers and images of its revision")
    func awaitsContent() {
        var world = TestWorld(controlPlane: ["a"])
        for _ in 0..<30 {
            world.step()
            guard world.hub.get(HostMachine.self, "edge-a") != nil else { continue }
            world.hub.change(HostMachine.self, "edge-a") { $0.json["status", "content"] = ["message": "slow link"] }
        }
        #expect(!world.isPivoted && world.waitReasons.contains("WaitingForImages"))
        let revision = world.edgeCluster.latestRevision ?? ""
        world.hub.change(HostMachine.self, "edge-a") { $0.content?.revisions = [revision] }
        world.run { $0.isPivoted }
        #expect(world.isPivoted)
    }
}
