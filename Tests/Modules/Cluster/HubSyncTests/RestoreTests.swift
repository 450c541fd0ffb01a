import ClusterControllers
import ControlLoop
import CorbelAPI
import Testing

@testable import HubSync

/// A hub that is restored from a backup adopts what its sites run, and changes nothing before that.
@Suite struct RestoreTests {
    private static let time = Timestamp(seconds: 1_700_000_000)

    /// Returns a cluster as an API server stores it.
    private func cluster(
        epoch: Int = 2, generation: Int = 5, hosts: [String] = ["a"], _ change: (inout EdgeCluster) -> Void = { _ in }
    ) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.generation = generation
        cluster.finalizers = [Finalizer.edgeCluster]
        cluster.spec = ["pools": [["name": "masters", "role": "control-plane", "hosts": JSONValue(hosts)]]]
        cluster.json["status"] = ["owner": "Site", "epoch": JSONValue(epoch), "members": JSONValue(hosts)]
        change(&cluster)
        return cluster
    }

    private func restored(_ cluster: EdgeCluster) -> EdgeCluster {
        var cluster = cluster
        cluster.annotations[Annotation.restored] = Self.time.rfc3339
        return cluster
    }

    /// Returns a site's copy of a cluster, which was last updated from the given generation.
    private func copy(_ cluster: EdgeCluster, from generation: Int) -> EdgeCluster {
        var copy = cluster
        copy.annotations = [Annotation.sourceGeneration: String(generation)]
        return copy
    }

    private func update(generation: Int = 1, _ change: (inout ClusterUpdate) -> Void = { _ in }) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "site", name: "edge-2")
        update.generation = generation
        update.spec = ["clusterName": "edge", "fromRevision": "edge-1", "toRevision": "edge-2"]
        change(&update)
        return update
    }

    private func host(_ name: String, of cluster: String? = "edge") -> EdgeHost {
        var host = EdgeHost(namespace: "site", name: name)
        host.isApproved = true
        host.consumerCluster = cluster
        return host
    }

    private func snapshot(_ objects: [any Resource]) -> Snapshot { Snapshot(objects.map { Unstructured($0) }) }

    /// Returns what the hub writes next, given the site's report in its status.
    private func next(_ hub: EdgeCluster, site: EdgeCluster, _ others: [any Resource] = []) -> [Mutation] {
        let hosts = site.pools.flatMap(\.hosts).map { host($0) }
        return next(hub, site: site, others, hosts: hosts)
    }

    private func next(
        _ hub: EdgeCluster, site: EdgeCluster, _ others: [any Resource] = [], hosts: [EdgeHost]
    ) -> [Mutation] {
        var stored = restored(hub)
        let atHub = snapshot([stored] + others)
        stored.restoreReport = RestoreReport(of: site, to: stored, hub: atHub, site: snapshot([site]))
        return RestoredCluster(stored, in: snapshot([stored] + others + hosts), now: Self.time).outcome.mutations
    }

    @Test("A restored hub treats the approvals in a spec as used")
    func treatsApprovalsAsUsed() {
        let approved = cluster { $0.json["spec", "update"] = ["approvedRevision": "sha256:00"] }
        let waiting = restored(approved)
        let unreported = RestoredCluster(waiting, in: snapshot([waiting, host("a")]), now: Self.time).outcome.mutations
        for mutations in [unreported, next(approved, site: copy(approved, from: 5))] {
            let written = mutations.compactMap { mutation in
                if case .updateStatus(let object) = mutation { EdgeCluster(object) } else { nil }
            }
            #expect(written.map(\.usedApprovals) == [["approvedRevision": "sha256:00"]])
        }
    }

    @Test("A restore annotates every cluster and update, and withdraws Reset tasks")
    func annotatesObjects() {
        var reset = HostMachine(namespace: "site", name: "edge-h-reset")
        reset.task = HostTask(id: "reset", type: .reset, epoch: 3, leaseTransitions: 0)
        let mutations = RestoredStore.mutations(
            in: snapshot([cluster(), update(), reset, host("a")]), backedUpAt: Self.time)
        let marked = mutations.compactMap { mutation -> String? in
            guard case .update(let object) = mutation else { return nil }
            return object.annotation(Annotation.restored) == Self.time.rfc3339 ? object.kind : nil
        }
        #expect(marked == ["ClusterUpdate", "EdgeCluster"])
        #expect(mutations.count == 3 && mutations.last?.target == reset.key)
    }

    @Test("A restore pauses the rollouts that have not completed", arguments: [true, false])
    func pausesRollouts(isCompleted: Bool) {
        var rollout = FleetRollout(namespace: "site", name: "spring")
        if isCompleted { rollout.phase = .completed }
        let mutations = RestoredStore.mutations(in: snapshot([rollout]), backedUpAt: Self.time)
        let paused = mutations.map { if case .update(let object) = $0 { FleetRollout(object).isPaused } else { false } }
        #expect(paused == (isCompleted ? [] : [true]))
    }

    @Test("A restored cluster shows no wait and no health of the backup, even before the reconcilers start")
    func hidesOutdatedStatus() {
        let old = cluster {
            $0.json["status", "health"] = ["level": "Green"]
            $0.json["status", "waits"] = .array(
                ["hub", "link", "owner"].map { ["by": .string($0), "reason": "Old"] })
        }
        let mutations = RestoredStore.statuses(in: snapshot([restored(old), host("a")]), now: Self.time)
        let written = mutations.compactMap { mutation in
            if case .updateStatus(let object) = mutation { EdgeCluster(object) } else { nil }
        }
        #expect(written.flatMap { $0.json["status", "waits"]?.arrayValue ?? [] }.map { $0["reason"] } == ["Restored"])
        #expect(written.map { $0.json["status", "health", "level"] } == ["Unknown"])
        #expect(RestoredStore.statuses(in: snapshot([old]), now: Self.time).isEmpty)
    }

    @Test("A restored cluster reports what it waits for, and writes nothing else")
    func reportsWait() {
        let marked = restored(cluster { $0.json["spec", "profiles"] = [["name": "infra", "version": "1.0.0"]] })
        let outcome = RestoredCluster(marked, in: snapshot([marked, host("a")]), now: Self.time).outcome
        #expect(outcome.waits.map(\.reason) == [.restored])
        #expect(outcome.waits.first?.unblockedBy.contains("`corbel cluster force-detach edge -n site`") == true)
        #expect(outcome.mutations.count == 1)
        guard case .updateStatus? = outcome.mutations.first else {
            Issue.record("\(outcome.mutations)")
            return
        }
        #expect(PivotReconciler().reconcile(marked.key, in: snapshot([marked]), now: Self.time).mutations.isEmpty)
    }

    @Test("The link sends a site nothing from a restored hub, and reports the site's state to the hub")
    func pushesNothing() {
        let old = restored(cluster())
        let site = copy(cluster(hosts: ["a", "b"]), from: 6)
        var known = update()
        known.annotations[Annotation.restored] = "t"
        let exchange = LinkExchange(hub: snapshot([old, known]), site: snapshot([site, update()]))
        #expect(exchange.down.isEmpty)
        guard case .updateStatus(let written)? = exchange.up.last else {
            Issue.record("\(exchange.up)")
            return
        }
        #expect(EdgeCluster(written).restoreReport?.cluster.spec == site.spec)
        #expect(written.spec == old.spec)
    }

    @Test(
        "The later change counts, whether it is the site's or the backup's",
        arguments: [
            // The site's epoch and the generation that it last received; the backup's epoch and generation; whether
            // the site is ahead.
            (2, 6, 2, 5, true), (2, 5, 2, 5, false), (2, 4, 2, 5, false), (3, 1, 2, 5, true), (2, 9, 3, 5, false),
            (2, nil, 2, 5, true),
        ] as [(Int, Int?, Int, Int, Bool)])
    func comparesGenerations(siteEpoch: Int, received: Int?, epoch: Int, generation: Int, isAhead: Bool) {
        var site = cluster(epoch: siteEpoch)
        site.annotations[Annotation.sourceGeneration] = received.map { String($0) }
        let original = cluster(epoch: epoch, generation: generation)
        #expect(SourceGeneration(of: site).isAhead(of: original, epochs: (siteEpoch, epoch)) == isAhead)
    }

    @Test("A restored hub adopts the spec, then the status with a new epoch, and then removes the annotation")
    func adoptsSpecThenStatus() throws {
        let site = copy(cluster(hosts: ["a", "b"]), from: 6)
        guard case .update(let stored)? = next(cluster(), site: site).first else {
            Issue.record("the spec is not adopted")
            return
        }
        #expect(stored.spec == site.spec && stored.isRestored)
        var hub = EdgeCluster(stored)
        hub.generation = 6
        guard case .updateStatus(let running)? = next(hub, site: site).first else {
            Issue.record("the status is not adopted")
            return
        }
        hub = EdgeCluster(running)
        #expect(hub.epoch == 3 && hub.members == ["a", "b"])
        guard case .update(let released)? = next(hub, site: site).first else {
            Issue.record("the annotation is not removed")
            return
        }
        #expect(!released.isRestored && released.spec == site.spec)
    }

    @Test("A site's spec is adopted once, even if a newer hub stores it with further defaults")
    func adoptsOnce() throws {
        let site = copy(cluster(hosts: ["a", "b"]), from: 9)
        guard case .update(var stored)? = next(cluster(), site: site).first else {
            throw StatusError(.invalid, "the spec is not adopted")
        }
        stored.generation = 6
        stored.json["spec", "novelty"] = "on"
        guard case .updateStatus(let running)? = next(EdgeCluster(stored), site: site).first else {
            throw StatusError(.invalid, "the spec is adopted again")
        }
        #expect(EdgeCluster(running).epoch == 3)
        let atSite = update { $0.annotations[Annotation.sourceGeneration] = "9" }
        var known = atSite
        known.json["spec", "novelty"] = "on"
        let report = RestoreReport(
            of: site, to: restored(cluster()), hub: snapshot([known]), site: snapshot([atSite]))
        #expect(report.missing == nil)
    }

    @Test("Hosts and Secrets that only the site names are adopted once an operator confirms them")
    func adoptsAfterConfirmation() throws {
        let site = copy(
            cluster(hosts: ["a", "b", "c"]) {
                $0.json["spec", "variablesFrom"] = [["name": "known"], ["name": "passwords"]]
                $0.json["spec", "userDataFrom"] = ["name": "text"]
            }, from: 6)
        // In the backup, the cluster has already claimed `c`.
        let hosts = [host("a"), host("b", of: nil), host("c")]
        let rows =
            [
                (nil, "edgehost/b, secret/passwords, secret/text"), ("secret/text,edgehost/b", "secret/passwords"),
                ("secret/text,edgehost/b,secret/passwords", nil),
            ] as [(String?, String?)]
        for (confirmed, missing) in rows {
            let hub = cluster {
                $0.json["spec", "variablesFrom"] = [["name": "known"]]
                $0.annotations[Annotation.restoredWith] = confirmed
            }
            // A confirmed host is claimed at once, so that it can report.
            let mutations = next(hub, site: site, hosts: hosts).filter { $0.target?.kind == EdgeCluster.groupKind }
            guard let missing else {
                guard case .update(let stored)? = mutations.first else { throw StatusError(.invalid, "\(mutations)") }
                #expect(stored.spec == site.spec)
                #expect(EdgeCluster(stored).withoutRestoreAnnotations.annotations.isEmpty)
                continue
            }
            guard case .updateStatus(let waiting)? = mutations.first else {
                throw StatusError(.invalid, "\(mutations)")
            }
            let wait = waiting.json["status", "waits"]?.arrayValue?.first
            #expect(mutations.count == 1 && EdgeCluster(waiting).members == ["a"])
            #expect(wait?["message"]?.stringValue?.hasSuffix(": \(missing)") == true, "\(wait ?? [:])")
            let command = wait?["unblockedBy"]?.stringValue ?? ""
            #expect(command.contains(Annotation.restoredWith) && command.contains("secret/passwords"), "\(command)")
        }
    }

    @Test("The command in a wait cannot contain shell code from a host")
    func sanitizesNames() {
        let site = copy(cluster(hosts: ["a", "b`reboot`"]), from: 6)
        guard case .updateStatus(let waiting)? = next(cluster(), site: site, hosts: [host("a")]).first else {
            Issue.record("nothing waits")
            return
        }
        let wait = waiting.json["status", "waits"]?.arrayValue?.first
        #expect(wait?["unblockedBy"]?.stringValue?.contains("=edgehost/b_reboot_`") == true, "\(wait ?? [:])")
    }

    @Test("Changes that the backup has and the site never received are kept")
    func keepsNewerBackup() {
        let mutations = next(
            cluster(generation: 7, hosts: ["a", "b"]), site: copy(cluster(), from: 5), hosts: [host("a"), host("b")])
        guard case .updateStatus(let status)? = mutations.first else {
            Issue.record("\(mutations)")
            return
        }
        #expect(EdgeCluster(status).pools.first?.hosts == ["a", "b"])
    }

    @Test("A cluster that pivoted after the backup belongs to its site, and the backup's copies are paused")
    func pausesHubCopies() {
        var hubCopy = Cluster(namespace: "site", name: "edge")
        hubCopy.uid = "1"
        let before = cluster(epoch: 1) {
            $0.json["status", "owner"] = "Hub"
            $0.json["status", "pivot"] = PivotStatus(step: .aborted, epoch: 2, digest: "").json
        }
        let site = copy(cluster(), from: 5)
        guard case .update(let paused)? = next(before, site: site, [hubCopy]).first else {
            Issue.record("the copies are not paused")
            return
        }
        #expect(Cluster(json: paused.json).isPaused)
        guard case .updateStatus(let status)? = next(before, site: site, [paused]).first else {
            Issue.record("the pivot is not adopted")
            return
        }
        var adopted = EdgeCluster(status)
        #expect(adopted.isAtSite && adopted.epoch == 3)
        #expect(adopted.json["status", "pivot", "step"] == "Committed" && adopted.json["status", "pivot", "epoch"] == 3)
        // While the annotation is there, the pivot is not mistaken for one that waits for the site.
        #expect(PivotStatus(of: restored(adopted)) == nil)
        adopted.annotations = [:]
        let bundle = PivotBundle(moved: [], copied: [])
        guard case .write(let mutations)? = PivotImport(bundle: bundle, cluster: adopted, site: snapshot([site]))?.next,
            case .updateStatus(let stored)? = mutations.first
        else {
            Issue.record("the site's status is not updated")
            return
        }
        #expect(EdgeCluster(stored).epoch == 3 && EdgeCluster(stored).members == ["a"])
    }

    @Test("A pivot that has not committed is aborted, and the hub forgets what hosts reported before the backup")
    func abortsPivot() {
        var host = HostMachine(namespace: "site", name: "edge-a")
        host.labels = [WellKnown.clusterName: "edge"]
        host.json["status"] = ["bootID": "1"]
        var paused = Cluster(namespace: "site", name: "edge")
        paused.isPaused = true
        for pivot in [nil, PivotStatus(step: .sealed, epoch: 2, digest: "sha256:00")] {
            let before = cluster(epoch: 1) {
                $0.json["status", "owner"] = "Hub"
                $0.json["status", "pivot"] = pivot?.json
            }
            let mutations = next(before, site: copy(before, from: 5), [host, paused])
            guard mutations.count == 3, case .updateStatus(let cleared) = mutations[0],
                case .update(let resumed) = mutations[1], case .updateStatus(let aborted) = mutations[2]
            else {
                Issue.record("\(mutations)")
                return
            }
            #expect(cleared.key == host.key && cleared.json["status"] == nil)
            #expect(!Cluster(json: resumed.json).isPaused)
            #expect(aborted.json["status", "pivot", "step"] == "Aborted")
            guard case .update(let released)? = next(EdgeCluster(aborted), site: copy(before, from: 5)).first else {
                Issue.record("the hub does not continue")
                return
            }
            #expect(!released.isRestored)
        }
    }

    @Test("A later spec that the site has imported is adopted, although its pivot has not committed")
    func adoptsImport() {
        let before = cluster(epoch: 4) {
            $0.json["status", "owner"] = "Hub"
            $0.json["status", "pivot"] = PivotStatus(step: .aborted, epoch: 5, digest: "").json
        }
        var site = copy(cluster(hosts: ["b"]), from: 6)
        site.json["status"] = nil
        let free = host("b", of: nil)
        guard case .updateStatus(let waiting)? = next(before, site: site, hosts: [host("a"), free]).first,
            case .update(let adopted)? = next(before, site: site, hosts: [host("a"), host("b")]).first
        else {
            Issue.record("the spec is not adopted")
            return
        }
        let wait = waiting.json["status", "waits"]?.arrayValue?.first
        #expect(wait?["unblockedBy"]?.stringValue?.contains("edgehost/b") == true, "\(wait ?? [:])")
        #expect(adopted.spec == site.spec && adopted.isRestored)
        guard case .update(let released)? = next(EdgeCluster(adopted), site: site, hosts: [host("b")]).first else {
            Issue.record("the hub does not continue")
            return
        }
        #expect(!released.isRestored && released.spec == site.spec)
    }

    @Test("A site that is force-detached after the restore is left to ForceDetach", arguments: ["Hub", "Site"])
    func handsOverToForceDetach(owner: String) {
        let lost = restored(
            cluster(epoch: 1) {
                $0.json["status", "owner"] = .string(owner)
                $0.annotations[Annotation.forceDetach] = "1"
            })
        guard
            case .updateStatus(let atSite)? = RestoredCluster(lost, in: snapshot([lost]), now: Self.time).outcome
                .mutations.first,
            case .update(let released)? = RestoredCluster(
                EdgeCluster(atSite), in: snapshot([atSite]), now: Self.time
            ).outcome.mutations.first
        else {
            Issue.record("the cluster keeps its annotation")
            return
        }
        #expect(EdgeCluster(atSite).isAtSite && atSite.json["status", "pivot", "step"] == "Aborted")
        #expect(!released.isRestored && released.annotation(Annotation.forceDetach) == "1")
        // One that was force-detached before the backup may have another site by now.
        let marks = RestoredStore.mutations(in: snapshot([lost]), backedUpAt: Self.time)
        guard case .update(let marked)? = marks.first else {
            Issue.record("\(marks)")
            return
        }
        #expect(marked.annotation(Annotation.forceDetach) == nil)
    }

    @Test("Force-detaching a site keeps what users wrote after the backup, and claims the hosts that they confirm")
    func forceDetachKeepsNewerSpec() {
        let site = copy(cluster(epoch: 2, hosts: ["a", "b"]), from: 6)
        let hub = cluster {
            $0.annotations[Annotation.forceDetach] = "2"
            $0.annotations[Annotation.restoredWith] = "edgehost/b,edgehost/c"
        }
        let hosts = [host("a"), host("b", of: nil), host("c", of: nil), host("d", of: nil)]
        guard case .update(let adopted)? = next(hub, site: site, hosts: hosts).first else {
            Issue.record("the spec is not adopted")
            return
        }
        #expect(EdgeCluster(adopted).pools.flatMap(\.hosts) == ["a", "b"])
        let claimed = RestoredCluster(EdgeCluster(adopted), in: snapshot([adopted] + hosts), now: Self.time).outcome
            .mutations
        #expect(claimed.map(\.target) == [hosts[1].key, hosts[2].key])

        // Without a confirmation, the backup's pools count.
        let unconfirmed = cluster { $0.annotations[Annotation.forceDetach] = "2" }
        guard
            case .updateStatus(let lost)? = next(unconfirmed, site: site, hosts: [host("a"), host("b", of: nil)]).first
        else {
            Issue.record("the site is not force-detached")
            return
        }
        #expect(EdgeCluster(lost).pools.flatMap(\.hosts) == ["a"] && EdgeCluster(lost).membersGeneration == 0)
        var changed = site
        changed.spec["variables"] = ["os": "2.0.0"]
        guard
            case .update(let partly)? = next(unconfirmed, site: changed, hosts: [host("a"), host("b", of: nil)]).first
        else {
            Issue.record("the confirmed part of the spec is not adopted")
            return
        }
        #expect(EdgeCluster(partly).pools.flatMap(\.hosts) == ["a"] && partly.spec["variables", "os"] == "2.0.0")
    }

    @Test("A site's report from before the backup is forgotten")
    func forgetsOldReport() {
        var old = restored(cluster())
        old.restoreReport = RestoreReport(of: copy(cluster(), from: 5), to: old, hub: Snapshot(), site: Snapshot())
        let mutations = RestoredStore.statuses(in: snapshot([old, host("a")]), now: Self.time)
        guard case .updateStatus(let written)? = mutations.first else {
            Issue.record("\(mutations)")
            return
        }
        #expect(EdgeCluster(written).restoreReport == nil)
    }

    @Test("A cluster with a member that the hub does not know waits until that host is claimed")
    func awaitsUnclaimedMember() {
        let site = copy(cluster(epoch: 2, hosts: ["a", "b"]), from: 6)
        let hub = cluster(epoch: 3, generation: 6, hosts: ["a", "b"])
        let waiting = next(hub, site: site, hosts: [host("a")])
        guard case .updateStatus(let status)? = waiting.first else {
            Issue.record("\(waiting)")
            return
        }
        let waits = status.json["status", "waits"]?.arrayValue ?? []
        #expect(waits.compactMap { $0["reason"]?.stringValue } == ["Restored", "HostNotRegistered"])
        let claiming = next(hub, site: site, hosts: [host("a"), host("b", of: nil)])
        #expect(claiming.first?.target == host("b").key)
        #expect(next(hub, site: site, hosts: [host("a"), host("b")]).first?.target == hub.key)
    }

    @Test("An update that the backup lacks, or has without its approval, is adopted from the site")
    func importsUpdates() {
        let site = copy(cluster(), from: 5)
        let approved = update { update in
            update.json["spec", "approval"] = ["approved": true, "revision": "edge-2"]
            update.annotations[Annotation.sourceGeneration] = "2"
            update.phase = .progressing
        }
        for known in [nil, update()] {
            let old = restored(cluster())
            let atHub = snapshot([old] + (known.map { [$0] } ?? []))
            let report = RestoreReport(of: site, to: old, hub: atHub, site: snapshot([site, approved]))
            #expect(report.missing.map { ClusterUpdate($0).isApproved } == true)
            var stored = old
            stored.restoreReport = report
            var all = atHub
            all.insert(Unstructured(stored))
            let mutations = RestoredCluster(stored, in: all, now: Self.time).outcome.mutations
            switch mutations.first {
            case .create(let object)?, .update(let object)?:
                #expect(
                    ClusterUpdate(object).isApproved && object.isRestored
                        && object.annotation(Annotation.sourceGeneration) == "2")
            default: Issue.record("\(mutations)")
            }
        }
    }

    @Test("An approval that the site never received is not lost")
    func keepsApproval() {
        let approved = update(generation: 3) { $0.json["spec", "approval"] = ["approved": true] }
        var atSite = update()
        atSite.annotations[Annotation.sourceGeneration] = "2"
        let old = restored(cluster())
        let report = RestoreReport(
            of: copy(cluster(), from: 5), to: old, hub: snapshot([old, approved]), site: snapshot([atSite]))
        #expect(report.missing == nil)
    }

    @Test("A site's report can create only revisions and updates of its own cluster")
    func rejectsForeignObjects() {
        var foreign = ClusterRevision(namespace: "site", name: "other-1")
        foreign.spec = ["clusterName": "other"]
        for object in [Unstructured(foreign), Unstructured(Secret(namespace: "site", name: "stolen"))] {
            var stored = restored(cluster())
            var report = RestoreReport(of: copy(cluster(), from: 5), to: stored, hub: Snapshot(), site: Snapshot())
            report.missing = object
            stored.restoreReport = report
            let outcome = RestoredCluster(stored, in: snapshot([stored, host("a")]), now: Self.time).outcome
            #expect(outcome.mutations.allSatisfy { $0.target == stored.key })
        }
    }

    @Test("An update that is still open at a restored hub does not start again if its site is past it")
    func supersedesFinishedUpdate() {
        let site = cluster { $0.currentRevision = "edge-9" }
        var hub = restored(site)
        hub.epoch = 3
        var open = update { $0.phase = .progressing }
        open.annotations = hub.annotations
        let revisions = [2, 9].map { number -> any Resource in
            var revision = ClusterRevision(namespace: "site", name: "edge-\(number)")
            revision.spec = ["clusterName": "edge", "epoch": 1, "sequence": JSONValue(number)]
            return revision
        }
        let mutations = next(hub, site: site, [open] + revisions)
        guard case .updateStatus(let written)? = mutations.first else {
            Issue.record("\(mutations)")
            return
        }
        #expect(ClusterUpdate(written).phase == .superseded)
        #expect(!mutations.contains { if case .update = $0 { true } else { false } })
    }

    @Test("A fencing epoch is above the backup's, and above that of an earlier restore from the same backup")
    func fencingEpochGrows() {
        let first = FencingEpoch.after(backedUp: 2, now: Self.time)
        #expect(FencingEpoch.after(backedUp: 2, now: Self.time + .seconds(600)) > first)
        // Two restores from a backup that was made soon after the first restore.
        let second = FencingEpoch.after(backedUp: first + 2, now: Self.time + .seconds(700))
        #expect(FencingEpoch.after(backedUp: first + 2, now: Self.time + .seconds(1400)) > second + 2)
        #expect(FencingEpoch.after(backedUp: first, now: Timestamp(seconds: 0)) == first + 100)
    }
}
