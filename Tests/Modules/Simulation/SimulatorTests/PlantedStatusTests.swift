import ClusterControllers
import ControlLoop
import CorbelAPI
import Testing

@testable import HostStateMachine
@testable import Simulator

/// Proves that the invariants on status and acknowledged writes fire, by planting false reports and lost writes.
@Suite("Planted bugs: status and durability")
struct PlantedStatusTests {
    private typealias Planted = PlantedBugTests.Planted
    /// A reconciler of EdgeClusters that a test defines with a closure.
    private struct PlantedAtHub: Reconciler {
        let name: String
        let decide: @Sendable (EdgeCluster, Snapshot) -> Outcome

        var primary: GroupKind { EdgeCluster.groupKind }
        var watches: [WatchedKind] {
            [WatchedKind(ClusterUpdate.groupKind) { _, snapshot in snapshot.list(EdgeCluster.self).map(\.key) }]
        }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name).map { decide($0, snapshot) }
                ?? .done
        }
    }

    private let world = SimulatedWorld(seed: 1, configuration: .one)
    private let key = EdgeCluster.key(namespace: SimulatedWorld.namespace, name: "edge")

    // MARK: No status is newer than its evidence

    @Test("A leader that forges an agent's report is caught")
    func detectsForgedReport() {
        let invariants = PlantedBugTests.violated {
            $0.plantedAtSite = [
                Planted(name: "forge-report") { host, _ in
                    guard var status = host.taskStatus, status.phase == .applying else { return .done }
                    status.phase = .done
                    var forged = host
                    forged.taskStatus = status
                    return Outcome([.updateStatus(Unstructured(forged))])
                }
            ]
        }
        #expect(invariants.contains("no status is newer than its evidence"), "\(invariants)")
    }

    @Test("An update that reports a host as done before its agent does is caught")
    func detectsPrematureDone() {
        let invariants = PlantedBugTests.violated {
            $0.plantedAtSite = [
                Planted(name: "premature-done") { host, snapshot in
                    guard var update = snapshot.list(ClusterUpdate.self).first(where: { $0.phase == .progressing }),
                        var entries = update.json["status", "hosts"]?.arrayValue,
                        let index = entries.firstIndex(where: { $0["phase"]?.stringValue == "Applying" })
                    else { return .done }
                    entries[index]["phase"] = "Done"
                    entries[index]["task"] = "Done"
                    update.json["status", "hosts"] = .array(entries)
                    return Outcome([.updateStatus(Unstructured(update))])
                }
            ]
        }
        #expect(invariants.contains("no status is newer than its evidence"), "\(invariants)")
    }

    @Test("A report that is stale or does not match its machine is caught")
    func detectsStaleReport() {
        var invariant = EvidenceInvariant()
        let machine = HostMachine(namespace: "site", name: "edge-a")
        func wrote(_ report: HostReport) -> Observation {
            var shown = machine
            shown.hostName = "a"
            report.write(into: &shown)
            return .wrote(Unstructured(shown), .updateStatus(Unstructured(shown)), .site(0), author: "somebody")
        }
        let first = report(slot: .a, boot: "boot-0")
        var second = first
        second.failedImages = ["sha256:bad"]
        #expect(invariant.observe(.reports(host: 0, first), in: world).isEmpty)
        #expect(invariant.observe(wrote(first), in: world).isEmpty)
        #expect(invariant.observe(.reports(host: 0, second), in: world).isEmpty)
        #expect(invariant.observe(wrote(first), in: world).isEmpty)
        #expect(invariant.observe(wrote(second), in: world).isEmpty)
        #expect(!invariant.observe(wrote(first), in: world).isEmpty)
        #expect(!invariant.observe(.reports(host: 0, report(slot: .b, boot: "boot-0")), in: world).isEmpty)
        #expect(!invariant.observe(.reports(host: 0, report(slot: .a, boot: "boot-9")), in: world).isEmpty)
    }

    @Test("A host that reports a rollback but still runs the rejected Kubernetes version is caught")
    func detectsIncompleteRollback() {
        var world = world
        var invariant = EvidenceInvariant()
        var back = report(slot: .a, boot: "boot-0")
        back.running = HostState(
            revision: "edge-1", osVersion: "1.0.0", osImage: "os:1", osDigest: world.machines[0].digest ?? "",
            kubernetesVersion: "1.33.6")
        for (version, isTrue) in [("1.33.6", true), ("1.34.1", false)] {
            world.machines[0].disk.kubernetes = version
            back.task = HostTaskStatus(id: "update-to-\(version)", phase: .reverted)
            #expect(invariant.observe(.reports(host: 0, back), in: world).isEmpty == isTrue)
        }
    }

    private func report(slot: Slot, boot: String) -> HostReport {
        HostReport(
            task: nil, running: nil, booted: slot, committed: .a, slots: HostSlots(), failedImages: [],
            fencingToken: FencingToken(), bootID: boot)
    }

    // MARK: An unreachable site is not shown as healthy

    @Test("A cluster that stays green or ready while its site is unreachable is caught")
    func detectsHealthyStatusOfUnreachableSite() throws {
        var configuration = SimulationConfiguration.one
        let text = "seed 1\nstart running\nat 1800s link-cut for 1500s\nat 3600s compaction\n"
        let baseline = Simulation(try Script(parsing: text), configuration: configuration).run()
        #expect(baseline.violations.isEmpty, "\(baseline.violations)")
        let forgeries: [@Sendable (inout EdgeCluster) -> Void] = [
            { $0.json["status", "health"] = ["level": "Green"] },
            { $0.set(Condition(.ready, .isTrue, reason: "Running"), now: SimulatedWorld.start) },
        ]
        for forge in forgeries {
            configuration.plantedAtHub = [
                PlantedAtHub(name: "always-healthy") { cluster, _ in
                    guard cluster.json["status", "health", "level"] == "Unknown" else { return .done }
                    var forged = cluster
                    forge(&forged)
                    return forged == cluster ? .done : Outcome([.updateStatus(Unstructured(forged))])
                }
            ]
            let invariants = Simulation(try Script(parsing: text), configuration: configuration).run().violations.map(
                \.invariant)
            #expect(
                invariants.first == "an unreachable site is shown neither as healthy nor as failed", "\(invariants)")
        }
    }

    // MARK: Nothing acknowledged is lost

    @Test("A hub that drops an approval is caught")
    func detectsDroppedApproval() {
        let invariants = PlantedBugTests.violated {
            $0.plantedAtHub = [
                PlantedAtHub(name: "drop-approval") { _, snapshot in
                    guard var update = snapshot.list(ClusterUpdate.self).first(where: \.isApproved) else {
                        return .done
                    }
                    update.json["spec", "approval"] = nil
                    return Outcome([.update(Unstructured(update))])
                }
            ]
        }
        #expect(invariants.contains("nothing acknowledged is lost"), "\(invariants)")
    }

    @Test("An approved update that disappears, or ends without a reason, is caught")
    func detectsUnexplainedEndOfUpdate() {
        var world = world
        var invariant = AcknowledgementInvariant()
        var update = ClusterUpdate(namespace: "site", name: "edge-1")
        update.clusterName = "edge"
        update.toRevision = "edge-1"
        update.json["spec", "approval"] = ["approved": true, "revision": "edge-1"]
        #expect(invariant.observe(.acknowledged(Unstructured(update), .hub), in: world).isEmpty)
        #expect(!invariant.checkConverged(world).isEmpty)
        update.phase = .superseded
        world.hub.put(update, now: world.now)
        #expect(!invariant.checkConverged(world).isEmpty)
        update.phase = .completed
        world.hub.put(update, now: world.now)
        #expect(invariant.checkConverged(world).isEmpty)
    }

    @Test("Uncordoning a node that an operator has cordoned is caught")
    func detectsLiftedCordon() {
        var invariant = AcknowledgementInvariant()
        var node = Node(name: "a")
        node.isUnschedulable = true
        #expect(invariant.observe(.acknowledged(Unstructured(node), .site(0)), in: world).isEmpty)
        node.isUnschedulable = false
        let opening = Observation.wrote(Unstructured(node), .update(Unstructured(node)), .site(0), author: "x")
        #expect(!invariant.observe(opening, in: world).isEmpty)
        // Once an operator uncordons the node, Corbel may do so as well.
        #expect(invariant.observe(.acknowledged(Unstructured(node), .site(0)), in: world).isEmpty)
        #expect(invariant.observe(opening, in: world).isEmpty)
    }

    @Test("A link that is idle while the site lacks the desired state is caught")
    func detectsIdleLinkWithUnsyncedSpec() {
        var world = world
        var invariant = AcknowledgementInvariant()
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.json["spec", "variables"] = ["os": "2.0.0"]
        cluster.json["status", "owner"] = "Site"
        world.hub.put(cluster, now: world.now)
        world.sites[0].apiServer.put(EdgeCluster(namespace: "site", name: "edge"), now: world.now)
        _ = invariant.observe(.acknowledged(Unstructured(cluster), .hub), in: world)
        #expect(invariant.observe(.timePassed(site: 0), in: world).isEmpty)
        world.sites[0].linkIsIdleAt = SimulatedSite.LinkPosition(hub: world.hub, site: world.sites[0].apiServer)
        #expect(!invariant.observe(.timePassed(site: 0), in: world).isEmpty)
    }

    @Test("A machine that the pivot's commit omits or copies only in part is caught")
    func detectsLossInPivot() {
        var world = world
        var machine = HostMachine(namespace: "site", name: "edge-a")
        machine.labels = [WellKnown.clusterName: "edge"]
        machine.hostName = "a"
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.json["status", "owner"] = "Site"
        let commit = Observation.wrote(
            Unstructured(cluster), .updateStatus(Unstructured(cluster)), .hub, author: "pivot")
        var (missing, half, whole) = (PivotLossInvariant(), PivotLossInvariant(), PivotLossInvariant())
        world.hub.put(machine, now: world.now)
        #expect(!missing.observe(commit, in: world).isEmpty)
        world.sites[0].apiServer.put(machine, now: world.now)
        #expect(whole.observe(commit, in: world).isEmpty)
        machine.json["status", "bootID"] = "boot-1"
        world.sites[0].apiServer.put(machine, now: world.now)
        #expect(!half.observe(commit, in: world).isEmpty)
        var recreated = Unstructured(cluster)
        recreated.uid = "another"
        let second = Observation.wrote(recreated, .updateStatus(recreated), .hub, author: "pivot")
        #expect(whole.observe(commit, in: world).isEmpty, "the pivot is over")
        #expect(!whole.observe(second, in: world).isEmpty)
    }

    // MARK: Every wait reason is true

    @Test(
        "A false wait reason is caught",
        arguments: [
            ("PendingApproval", ClusterUpdate.groupKind), ("Paused", ClusterUpdate.groupKind),
            ("OutsideWindow", ClusterUpdate.groupKind), ("Aborting", ClusterUpdate.groupKind),
            ("HostApplying", HostMachine.groupKind), ("NodeNotReady", Node.groupKind),
            ("DatastoreMemberUnhealthy", HostMachine.groupKind), ("EvictionRefused", Pod.groupKind),
            ("MaxUnavailable", HostMachine.groupKind), ("WaitingForHost", HostMachine.groupKind),
            ("HostInMaintenance", HostMachine.groupKind), ("MachineDeleting", Machine.groupKind),
            ("HostResetting", HostMachine.groupKind), ("NoEligibleMember", HostMachine.groupKind),
            ("WaitingForSuccessor", Machine.groupKind), ("ScaleInRefused", Machine.groupKind),
            ("ApplyingLayer", Deployment.groupKind), ("SystemPodNotReady", Pod.groupKind),
            ("HeldAtSite", HostMachine.groupKind),
        ])
    func detectsFalseWait(reason: String, kind: GroupKind) {
        let invariants = PlantedBugTests.violated(seeds: 2...9) {
            $0.plantedAtSite = [
                Planted(name: "false-wait") { host, snapshot in
                    guard var cluster = snapshot.list(EdgeCluster.self).first,
                        let update = snapshot.list(ClusterUpdate.self).last(where: { $0.phase == .completed })
                    else { return .done }
                    let named = kind == ClusterUpdate.groupKind ? update.key : snapshot.list(kind).first?.key
                    var waits = cluster.json["status", "waits"]?.arrayValue ?? []
                    guard let named, !waits.contains(where: { $0["by"] == "false-wait" }) else { return .done }
                    waits.append([
                        "reason": .string(reason), "on": .string(named.description), "by": "false-wait",
                        "message": "so it is", "unblockedBy": "nothing",
                    ])
                    cluster.json["status", "waits"] = .array(waits)
                    return Outcome([.updateStatus(Unstructured(cluster))])
                }
            ]
        }
        #expect(invariants.contains("every wait reason is true"), "\(reason): \(invariants)")
    }
}
