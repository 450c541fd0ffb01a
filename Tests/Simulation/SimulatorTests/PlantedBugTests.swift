import ControlLoop
import CorbelAPI
import Simulator
import Synchronization
import Testing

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

    /// Returns the invariants that are broken. Runs the seeds in order until at least one invariant and all of `wanted` are
    /// broken, since a single seed may not break them all.
    static func broken(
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

    @Test("A leader that opens every gate at once breaks the order of hosts and their budgets")
    func impatient() {
        let expected: Set = [
            "no more hosts at a time than a pool allows", "hosts are updated in the promised order",
            "Corbel breaks no disruption budget",
        ]
        let invariants = Self.broken(until: expected) {
            $0.plantedAtSite = [
                Planted(name: "impatient") { host, _ in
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
        // The quorum is lost eventually, too: each host asks etcd before it goes down, but two hosts that ask at
        // the same moment both get permission.
        #expect(invariants.isSuperset(of: expected), "\(invariants)")
    }

    @Test("A leader that begins an update with the host that leads etcd is caught")
    func disorderly() throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "disorderly") { host, _ in
                guard var task = host.task, task.gate == .prepare, host.taskStatus?.phase == .prepared,
                    host.json["status", "etcd", "leader"]?.boolValue == true
                else { return .done }
                task.gate = .proceed
                var changed = host
                changed.task = task
                return Outcome([.update(Unstructured(changed))])
            }
        ]
        let script = try Script(parsing: "begin running\nat 300s set os 2.0.0\nat 310s approve\n")
        let violations = Simulation(script, configuration: configuration).run().violations
        #expect(violations.contains { $0.text.contains("which leads etcd") }, "\(violations)")
    }

    @Test("A leader that deletes pods instead of evicting them is caught")
    func rude() {
        let invariants = Self.broken {
            $0.plantedAtSite = [
                Planted(name: "rude") { _, snapshot in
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
    func highHanded() {
        let invariants = Self.broken {
            $0.plantedAtSite = [
                Planted(name: "high-handed") { host, snapshot in
                    guard let update = snapshot.list(ClusterUpdate.self).last, !update.isApproved,
                        host.task?.type == .bootstrap, let running = host.running, host.hostName == "d"
                    else { return .done }
                    var target = running
                    target.revision = update.toRevision
                    var changed = host
                    changed.task = HostTask(
                        id: "high-handed", type: .restartServices, target: target, epoch: 2, leaseTransitions: 9)
                    return Outcome([.update(Unstructured(changed))])
                }
            ]
        }
        #expect(invariants.contains("only approved changes are made"))
    }

    @Test("A leader that installs layers before their approval is caught")
    func eager() throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "eager") { _, snapshot in
                guard let update = snapshot.list(ClusterUpdate.self).last, !update.isApproved,
                    let next = snapshot.list(ClusterRevision.self).first(where: { $0.name == update.toRevision }),
                    let web = next.layers.last?.manifests.first
                else { return .done }
                return Outcome([.applyManifest(web, fieldManager: "eager")])
            }
        ]
        let script = try Script(parsing: "begin bare\nat 900s set web two\nat 1200s approve\n")
        let invariants = Simulation(script, configuration: configuration).run().violations.map(\.invariant)
        #expect(invariants.contains("only approved changes are made"), "\(invariants)")
    }

    @Test("A hub that continues to write after the pivot is caught")
    func jealous() {
        let invariants = Self.broken {
            $0.plantedAtHub = [
                Planted(name: "jealous") { host, snapshot in
                    guard let cluster = snapshot.list(EdgeCluster.self).first, cluster.json["status", "plane"] == "Site"
                    else { return .done }
                    var claimed = host
                    claimed.annotations["jealous"] = "yes"
                    return claimed == host ? .done : Outcome([.update(Unstructured(claimed))])
                }
            ]
        }
        #expect(invariants.contains("only one plane writes"))
    }

    @Test("A leader that writes before the pivot's commit is caught")
    func hasty() throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "hasty") { host, snapshot in
                guard let cluster = snapshot.list(EdgeCluster.self).first, cluster.json["status", "plane"] != "Site"
                else { return .done }
                var claimed = host
                claimed.annotations["hasty"] = "yes"
                return claimed == host ? .done : Outcome([.update(Unstructured(claimed))])
            }
        ]
        let result = Simulation(try Script(parsing: "begin bare\n"), configuration: configuration).run()
        #expect(result.violations.first?.invariant == "only one plane writes", "\(result.violations)")
    }

    @Test("A wait that does not name what unblocks it is caught")
    func taciturn() {
        let invariants = Self.broken(seeds: 1...1) {
            $0.plantedAtSite = [
                Planted(name: "taciturn") { host, _ in
                    Outcome(waits: [Wait("Something", "it takes a while", on: host.key, unblockedBy: "")])
                }
            ]
        }
        #expect(invariants.contains("every wait is explained"))
    }

    @Test("A reconciler that reads a kind that it does not watch is caught")
    func asleep() {
        struct Sleepy: Reconciler {
            let name = "sleepy"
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
        let invariants = Self.broken { $0.plantedAtSite = [Sleepy()] }
        #expect(invariants == ["at rest, reconciling everything again writes nothing"])
    }

    @Test("A decision that depends on more than its snapshot is caught")
    func moody() {
        // Like a cache that outlives a run: the second one finds it filled.
        let known = Mutex<Set<ObjectKey>>([])
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted(name: "moody") { host, _ in
                guard known.withLock({ $0.insert(host.key).inserted }) else { return .done }
                var greeted = host
                greeted.annotations["moody"] = "hello"
                return Outcome([.update(Unstructured(greeted))])
            }
        ]
        let result = Simulation(seed: 1, configuration: configuration).run(twice: true)
        #expect(result.violations.contains { $0.invariant == "the seed determines everything" }, "\(result.violations)")
    }

    @Test("A leader that never comes to rest is caught")
    func forgetful() {
        let invariants = Self.broken(seeds: 1...1) { $0.leftOut = ["cluster-update"] }
        #expect(invariants == ["a world that has healed comes to rest"])
    }
}
