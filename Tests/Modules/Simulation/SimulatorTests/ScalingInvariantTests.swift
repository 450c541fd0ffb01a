import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
import Testing

@testable import Simulator

/// Proves that the invariants on joining and leaving hosts fire, by planting bugs.
@Suite("Scaling invariants")
struct ScalingInvariantTests {
    /// A reconciler of one kind that a test defines with a closure.
    private struct Planted<Kind: TypedResource>: Reconciler {
        let name: String
        let decide: @Sendable (Kind, Snapshot) -> Outcome

        var primary: GroupKind { Kind.groupKind }
        var watches: [WatchedKind] { [] }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            guard let object = snapshot.get(Kind.self, namespace: key.namespace, name: key.name) else { return .done }
            return decide(object, snapshot)
        }
    }

    private static let running: SimulatedWorld = {
        var world = SimulatedWorld(seed: 1, configuration: .one)
        world.run(for: .seconds(3600)) { $0.hasConverged }
        return world
    }()

    @Test("A leader that admits several control-plane hosts at once is caught")
    func detectsConcurrentJoins() throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted<HostMachine>(name: "admit-all") { host, _ in
                guard host.role == .controlPlane, host.isProvisioned, host.annotation(Annotation.admitted) == nil else {
                    return .done
                }
                var admitted = host
                admitted.annotations[Annotation.admitted] = Timestamp(microseconds: 0).rfc3339
                return Outcome([.update(Unstructured(admitted))])
            }
        ]
        // If all hosts were up from the start, the invariant would only see them join one after another.
        let script = try Script(parsing: "start bare\nat 1s power-cut b for 200s\nat 1s power-cut c for 200s\n")
        let invariants = Simulation(script, configuration: configuration).run().violations.map(\.invariant)
        #expect(invariants.contains("etcd gains one member at a time"), "\(invariants)")
    }

    @Test("A deleted object that never disappears is caught", arguments: ["at 900s remove d", "at 900s delete"])
    func detectsStuckFinalizer(line: String) throws {
        var configuration = SimulationConfiguration.one
        configuration.plantedAtSite = [
            Planted<HostConfig>(name: "stuck-finalizer") { config, snapshot in
                guard snapshot.list(EdgeCluster.self).first?.json["status", "owner"] == "Site" else { return .done }
                var held = config
                if !held.finalizers.contains("stuck-finalizer") { held.finalizers.append("stuck-finalizer") }
                return held == config || config.isDeleting ? .done : Outcome([.update(Unstructured(held))])
            }
        ]
        let script = try Script(parsing: "start bare\n\(line)\n")
        let violations = Simulation(script, configuration: configuration).run().violations
        #expect(violations.map(\.invariant) == ["finalizers finish"], "\(violations)")
    }

    @Test("Removing, resetting or taking down a member that etcd needs for its quorum is caught")
    func detectsQuorumLoss() throws {
        var world = Self.running
        let invariant = QuorumInvariant()
        let hosts = try ["a", "b"].map { try #require(world.index(of: $0)) }
        #expect(invariant.observe(.removesMember(hosts[0]), in: world).isEmpty)
        world.cutPower(hosts[1])
        #expect(invariant.observe(.removesMember(hosts[0]), in: world).isEmpty, "the power cut cannot be known yet")
        world.run(for: .seconds(200))
        #expect(!invariant.observe(.removesMember(hosts[0]), in: world).isEmpty)
        #expect(!invariant.observe(.resets(host: hosts[0]), in: world).isEmpty)
        #expect(!invariant.observe(.goesDown(host: hosts[0]), in: world).isEmpty)
        #expect(invariant.observe(.removesMember(hosts[1]), in: world).isEmpty)
        world.perform(.delete, on: nil)
        #expect(invariant.observe(.resets(host: hosts[0]), in: world).isEmpty, "a deleted cluster needs no quorum")
    }

    @Test("An approval of the downtime covers only the tasks of its own update")
    func downtimeApprovalIsPerUpdate() throws {
        var world = Self.running
        let (host, lost) = (try #require(world.index(of: "a")), try #require(world.index(of: "c")))
        world.sites[0].etcd.remove(lost)
        var update = ClusterUpdate(namespace: SimulatedWorld.namespace, name: "earlier")
        update.json["spec", "approval"] = ["approved": true, "downtime": true]
        world.sites[0].apiServer.put(update, now: world.now)
        #expect(QuorumInvariant().observe(.goesDown(host: host), in: world).count == 1)
    }

    @Test("A worker that goes down while another one leaves the pool is caught, whichever comes first")
    func detectsTwoUnavailableWorkers() throws {
        var world = Self.running
        let invariant = DisruptionInvariant()
        let (down, leaving) = (try #require(world.index(of: "d")), try #require(world.index(of: "e")))
        world.run(for: .seconds(200))
        #expect(invariant.observe(.goesDown(host: down), in: world).isEmpty)
        world.machines[leaving].agent.seen?.task = HostTask(id: "reset", type: .reset, epoch: 2, leaseTransitions: 0)
        #expect(invariant.observe(.resets(host: leaving), in: world).isEmpty)
        #expect(invariant.observe(.goesDown(host: down), in: world).count == 1)
        (world.machines[down].downSince, world.machines[down].wasDisruptedVoluntarily) = (world.now, true)
        #expect(invariant.observe(.resets(host: leaving), in: world).count == 1)
    }

    @Test("Resetting a host with pods that a budget protects is caught")
    func detectsResetAgainstBudget() throws {
        var world = Self.running
        world.perform(.run("till", pods: 1), on: nil)
        world.perform(.budget("till", pods: 0), on: nil)
        world.run(for: .seconds(60))
        let pods = world.sites[0].apiServer.snapshot.list(Pod.self).filter {
            $0.namespace == SimulatedWorld.ownNamespace
        }
        let host = try #require(pods.first?.nodeName.flatMap(world.index))
        var invariant = BudgetInvariant()
        #expect(invariant.observe(.resets(host: host), in: world).isEmpty, "the host has no such task")
        world.machines[host].agent.seen?.task = HostTask(id: "reset", type: .reset, epoch: 2, leaseTransitions: 0)
        #expect(!invariant.observe(.resets(host: host), in: world).isEmpty)
    }

    @Test("An etcd learner has no vote, and joins only if there is no other and every voter is up")
    func modelsLearners() {
        var etcd = SimulatedEtcd()
        for host in 0..<2 { etcd.promote(host) }
        etcd.addLearner(2)
        #expect(etcd.majority == 2 && etcd.hasQuorum { $0 < 2 })
        #expect(!etcd.hasQuorum { $0 > 0 })
        #expect(etcd.joinError(of: 2) { _ in true } == nil && etcd.joinError(of: 3) { _ in true } != nil)
        etcd.promote(2)
        #expect(etcd.joinError(of: 3) { _ in true } == nil && etcd.joinError(of: 3) { $0 > 0 } != nil)
        #expect(etcd.hasQuorum { $0 > 0 })
    }

    @Test("Others can join the control plane although a host was lost while it was an etcd learner")
    func joinsDespiteLostLearner() throws {
        var world = Self.running
        let (lost, next) = (try #require(world.index(of: "f")), try #require(world.index(of: "g")))
        world.perform(.replace("c", by: "f"), on: nil)
        world.run(for: .seconds(1800)) { world in
            guard case .runSteps(.bootstrap)? = world.machines[lost].agent.running?.action.operation else {
                return false
            }
            return true
        }
        world.leaveLearnerBehind(lost)
        #expect(world.sites[0].etcd.learners == [lost])
        // The power cut might complete what is running.
        world.machines[lost].agent.running = nil
        world.cutPower(lost)
        world.perform(.replace("f", by: "g"), on: nil)
        world.run(for: .seconds(3600)) { $0.sites[0].etcd.members.contains(next) }
        #expect(world.sites[0].etcd.members.contains(next))
        #expect(world.sites[0].etcd.learners.isEmpty)
        #expect(world.violations.isEmpty, "\(world.violations)")
    }
}
