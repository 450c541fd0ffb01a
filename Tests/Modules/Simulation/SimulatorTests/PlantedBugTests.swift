import ControlLoop
import CorbelAPI
import Synchronization
import Testing

@testable import Simulator

/// Proves that each invariant fires, by planting faulty reconcilers beside the real ones.
@Suite("Planted bugs")
struct PlantedBugTests {
    /// A reconciler of HostMachines that a test defines with a closure.
    struct Planted: Reconciler {
        let name: String
        let decide: @Sendable (HostMachine, Snapshot) -> Outcome

        var primary: GroupKind { HostMachine.groupKind }
        var watches: [WatchedKind] {
            [WatchedKind(ClusterUpdate.groupKind) { _, snapshot in snapshot.list(HostMachine.self).map(\.key) }]
        }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            guard let host: HostMachine = snapshot.get(HostMachine.self, namespace: key.namespace, name: key.name)
            else { return .done }
            return decide(host, snapshot)
        }
    }

    /// Returns the violated invariants. Runs seeds until at least one invariant and all of `wanted` are violated, since
    /// one seed may not violate them all.
    static func violated(
        seeds: ClosedRange<UInt64> = 1...16, until wanted: Set<String> = [],
        _ plant: (inout SimulationConfiguration) -> Void
    ) -> Set<String> {
        var configuration = SimulationConfiguration.one
        plant(&configuration)
        return seeds.reduce(into: []) { invariants, seed in
            guard invariants.isEmpty || !invariants.isSuperset(of: wanted) else { return }
            invariants.formUnion(Simulation(seed: seed, configuration: configuration).run().violations.map(\.invariant))
        }
    }

    @Test("A leader that opens every gate at once violates the order of hosts and their budgets")
    func detectsOpenGates() {
        let expected: Set = [
            "no more hosts at a time than a pool allows", "hosts are updated in the promised order",
            "Corbel breaks no disruption budget",
        ]
        let invariants = Self.violated(until: expected) {
            $0.plantedAtSite = [
                Planted(name: "open-gates") { host, _ in
                    guard var task = host.task, task.gate == .prepare, host.taskStatus?.phase == .prepared else {
                        return .done
                    }
                    task.gate = .proceed
                    var changed = host
                    changed.task = task
                    return Outcome([.update(Unstructured(changed))])
                }
            ]
        }
        // The quorum may be lost too: two hosts that check etcd at the same moment both proceed.
        #expect(invariants.isSuperset(of: expected), "\(invariants)")
    }

    @Test("A leader that starts an update with the last host of the plan is caught")
    func detectsEtcdLeaderFirst() throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "leader-first") { host, _ in
                guard var task = host.task, task.gate == .prepare, host.taskStatus?.phase == .prepared,
                    host.json["status", "datastore", "leader"]?.boolValue == true
                else { return .done }
                task.gate = .proceed
                var changed = host
                changed.task = task
                return Outcome([.update(Unstructured(changed))])
            }
        ]
        let script = try Script(parsing: "start running\nat 300s set os 2.0.0\nat 310s approve\n")
        let violations = Simulation(script, configuration: configuration).run().violations
        #expect(violations.contains { $0.text.contains("although the plan has") }, "\(violations)")
    }

    @Test("A leader that deletes pods instead of evicting them is caught")
    func detectsPodDeletion() {
        let invariants = Self.violated {
            $0.plantedAtSite = [
                Planted(name: "delete-pods") { _, snapshot in
                    guard let pod = snapshot.list(Pod.self).first(where: { $0.isReady && !$0.isDeleting }) else {
                        return .done
                    }
                    return Outcome([.delete(pod.key, uid: pod.uid, resourceVersion: "")])
                }
            ]
        }
        #expect(invariants.contains("Corbel breaks no disruption budget"))
    }

    @Test("A leader that does not wait for approval is caught")
    func detectsUnapprovedTask() {
        let invariants = Self.violated {
            $0.plantedAtSite = [
                Planted(name: "unapproved-task") { host, snapshot in
                    guard let update = snapshot.list(ClusterUpdate.self).last, !update.isApproved,
                        host.task?.type == .bootstrap, let running = host.running, host.hostName == "d"
                    else { return .done }
                    var target = running
                    target.revision = update.toRevision
                    var changed = host
                    changed.task = HostTask(
                        id: "unapproved-task", type: .restartServices, target: target, epoch: 2, leaseTransitions: 9)
                    return Outcome([.update(Unstructured(changed))])
                }
            ]
        }
        #expect(invariants.contains("only approved changes are made"))
    }

    @Test("A leader that installs layers before their approval is caught")
    func detectsUnapprovedManifest() throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "unapproved-manifest") { _, snapshot in
                guard let update = snapshot.list(ClusterUpdate.self).last, !update.isApproved,
                    let next = snapshot.list(ClusterRevision.self).first(where: { $0.name == update.toRevision }),
                    let web = next.layers.last?.manifests.first
                else { return .done }
                return Outcome([.applyManifest(web, fieldManager: "unapproved-manifest")])
            }
        ]
        let script = try Script(parsing: "start bare\nat 900s set web two\nat 1200s approve\n")
        let invariants = Simulation(script, configuration: configuration).run().violations.map(\.invariant)
        #expect(invariants.contains("only approved changes are made"), "\(invariants)")
    }

    @Test("A hub that continues to write after the pivot is caught")
    func detectsHubWriteAfterPivot() {
        let invariants = Self.violated {
            $0.plantedAtHub = [
                Planted(name: "late-write") { host, snapshot in
                    guard let cluster = snapshot.list(EdgeCluster.self).first, cluster.json["status", "owner"] == "Site"
                    else { return .done }
                    var claimed = host
                    claimed.annotations["late-write"] = "yes"
                    return claimed == host ? .done : Outcome([.update(Unstructured(claimed))])
                }
            ]
        }
        #expect(invariants.contains("only the owner writes a cluster's objects"))
    }

    @Test("A leader that writes before the pivot's commit is caught")
    func detectsSiteWriteBeforeCommit() throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "early-write") { host, snapshot in
                guard let cluster = snapshot.list(EdgeCluster.self).first, cluster.json["status", "owner"] != "Site"
                else { return .done }
                var claimed = host
                claimed.annotations["early-write"] = "yes"
                return claimed == host ? .done : Outcome([.update(Unstructured(claimed))])
            }
        ]
        let result = Simulation(try Script(parsing: "start bare\n"), configuration: configuration).run()
        #expect(
            result.violations.first?.invariant == "only the owner writes a cluster's objects", "\(result.violations)")
    }

    @Test("A wait that does not name what unblocks it is caught")
    func detectsUnexplainedWait() {
        let invariants = Self.violated(seeds: 1...1) {
            $0.plantedAtSite = [
                Planted(name: "unexplained-wait") { host, _ in
                    Outcome(waits: [Wait(.waitingForHost, "it takes a while", on: host.key, unblockedBy: "")])
                }
            ]
        }
        #expect(invariants.contains("every wait is explained"))
    }

    @Test("A reconciler that reads a kind that it does not watch is caught")
    func detectsMissingWatch() {
        struct MissingWatch: Reconciler {
            let name = "missing-watch"
            var primary: GroupKind { Secret.groupKind }
            var watches: [WatchedKind] { [] }

            func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
                guard var secret: Secret = snapshot.get(Secret.self, namespace: key.namespace, name: key.name),
                    snapshot.list(ClusterUpdate.self).contains(where: { $0.phase == .completed }),
                    secret.name == "edge-join", secret.annotations["seen"] == nil
                else { return .done }
                secret.annotations["seen"] = "yes"
                return Outcome([.update(Unstructured(secret))])
            }
        }
        let invariants = Self.violated { $0.plantedAtSite = [MissingWatch()] }
        #expect(invariants == ["after convergence, reconciling again writes nothing"])
    }

    @Test("A decision that depends on more than its snapshot is caught")
    func detectsNondeterminism() {
        // Like a cache that outlives a run: the second one finds it filled.
        let known = Mutex<Set<ObjectKey>>([])
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "stateful") { host, _ in
                guard known.withLock({ $0.insert(host.key).inserted }) else { return .done }
                var changed = host
                changed.annotations["stateful"] = "hello"
                return Outcome([.update(Unstructured(changed))])
            }
        ]
        let result = SimulationResult.checkingDeterminism(of: Simulation(seed: 1, configuration: configuration).run)
        #expect(result.violations.contains { $0.invariant == "runs are deterministic" }, "\(result.violations)")
    }

    @Test("A cluster that never converges is caught")
    func detectsMissingConvergence() {
        let invariants = Self.violated(seeds: 1...1) { $0.disabledReconcilers = ["cluster-update"] }
        #expect(invariants == ["the world converges once faults end"])
    }
}
