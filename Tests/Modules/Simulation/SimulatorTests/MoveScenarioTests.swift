import ClusterControllers
import ControlLoop
import CorbelAPI
import EdgeClusterController
import HubSync
import Testing

@testable import Simulator

@Suite("Moves of a simulated cluster between two hubs")
struct MoveScenarioTests {
    @Test("With faults and competing clients, one hub at most manages, and the site is untouched", arguments: 1...12)
    func movesSafely(seed: Int) {
        var run = TwoHubs(seed: UInt64(seed))
        for _ in 0..<300 { run.stepWithFaults() }
        for _ in 0..<300 where !run.hasArrived { run.stepTowardsSecondHub() }
        let (violations, hasArrived) = (run.violations, run.hasArrived)
        #expect(violations == [])
        #expect(hasArrived, "\(run.nextStep(from: 0)), \(run.nextStep(from: 1))")
    }

    @Test("The invariant finds a source that resumes the cluster after the commit")
    func findsSecondHub() {
        var run = TwoHubs(seed: 1)
        for _ in 0..<50 where run.cluster(at: 1)?.isMoving != false { run.stepTowardsSecondHub() }
        run.hubs[0].change(EdgeCluster.self, namespace: "site", name: "edge", now: run.world.now) { $0.move = nil }
        run.checkInvariants()
        #expect(run.violations == ["two hubs manage the cluster"])
    }
}

/// A simulated site whose own hub is replaced by two, with the production reconcilers over caches that lag.
private struct TwoHubs {
    private static let key = EdgeCluster.key(namespace: SimulatedWorld.namespace, name: "edge")
    private static let reconcilers = Reconcilers.hub(resolver: SimulatedProfiles()) { _ throws(YAMLSyntaxError) in [:] }
    private static let start: SimulatedWorld = {
        var world = SimulatedWorld(seed: 0, configuration: .one)
        world.run(for: .seconds(3600)) { $0.hasConverged }
        world.run(for: .seconds(60))
        world.invariants = []
        world.killHub(for: .seconds(1_000_000))
        let now = world.now
        for var host in world.hub.snapshot.list(EdgeHost.self) {
            host.publicKeyDigest = host.name
            world.hub.put(host, now: now)
        }
        return world
    }()

    var world = TwoHubs.start
    var hubs = [TwoHubs.start.hub, SimulatedAPIServer("second")]
    var violations: Set<String> = []
    private var caches = [Snapshot(), Snapshot()]
    /// What each member has followed last. The index of a hub stands for its CA.
    private var followed = [HubAssignment?](repeating: nil, count: 5)
    /// The writes that each of two clients has decided on, and not sent yet.
    private var pending: [(hub: Int, writes: [Mutation])] = [(0, []), (0, [])]

    init(seed: UInt64) { world.reseed(seed, keepsTrace: false) }

    func cluster(at hub: Int) -> EdgeCluster? { hubs[hub].snapshot[Self.key].map { EdgeCluster($0) } }

    var hasArrived: Bool {
        guard cluster(at: 0) == nil, let moved = cluster(at: 1), !moved.isMoving else { return false }
        return followed.indices.allSatisfy { hub(of: $0) == 1 } && world.clusterAtSite(0)?.epoch == moved.epoch
    }

    mutating func stepWithFaults() {
        if chance(0.03), let host = world.rng.pick(["a", "b", "c", "d", "e"]) {
            world.inject(.powerCut(host: host, off: .seconds(240)))
        }
        for client in pending.indices {
            // A client may be killed between any two writes, and its successor may abort, or go the other way.
            if pending[client].writes.isEmpty || chance(0.1) {
                let (source, aborts) = (chance(0.5) ? 0 : 1, chance(0.03))
                pending[client] = writes(of: nextStep(from: source, aborts: aborts), from: source)
            }
            while !pending[client].writes.isEmpty, chance(0.7) {
                let mutation = pending[client].writes.removeFirst()
                if !write([mutation], to: pending[client].hub) { pending[client].writes = [] }
            }
        }
        advance(availability: 0.6)
    }

    mutating func stepTowardsSecondHub() {
        var next = writes(of: nextStep(from: 0), from: 0)
        if case .blocked = nextStep(from: 0) {
            next = writes(of: nextStep(from: 1, aborts: cluster(at: 1)?.move?.phase != .left), from: 1)
        }
        write(next.writes, to: next.hub)
        advance(availability: 1)
    }

    func nextStep(from source: Int, aborts: Bool = false) -> ClusterMove.Step {
        guard let cluster = cluster(at: source) else { return .blocked([]) }
        let move = ClusterMove(MovedObjects(of: cluster, in: hubs[source].snapshot), target: caches[1 - source])
        var target = HubAssignment()
        target.hostCA = String(1 - source)
        return aborts ? move.abortStep : move.step(to: target, fingerprintKey: [1])
    }

    mutating func checkInvariants() {
        if hubs.indices.allSatisfy({ cluster(at: $0)?.isMoving == false }) {
            violations.insert("two hubs manage the cluster")
        }
        if hubs.contains(where: { !$0.snapshot.list(ClusterUpdate.self).isEmpty }) {
            violations.insert("a hub wants to update the cluster")
        }
        if Self.footprint(world) != Self.footprint(Self.start) { violations.insert("the site has changed") }
    }

    private static func footprint(_ world: SimulatedWorld) -> [String] {
        let objects = [ClusterRevision.groupKind, Machine.groupKind].flatMap {
            world.sites[0].apiServer.snapshot.list($0)
        }
        let pools: [HostPool] = world.clusterAtSite(0)?.acceptedPools ?? []
        let hosts: [String] = pools.flatMap { $0.hosts }
        return objects.filter { !$0.isDeleting }.map(\.uid) + hosts
    }

    private mutating func advance(availability: Double) {
        world.run(for: .seconds(5))
        for hub in hubs.indices {
            if chance(availability) { caches[hub] = hubs[hub].snapshot }
            for reconciler in Self.reconcilers where reconciler.primary == EdgeCluster.groupKind {
                write(reconciler.reconcile(Self.key, in: caches[hub], now: world.now).mutations, to: hub)
            }
        }
        for host in followed.indices where world.isAvailable(host) && chance(availability) { stepAgent(host) }
        checkInvariants()
    }

    private mutating func stepAgent(_ host: Int) {
        let (own, name, now) = (hub(of: host), world.machines[host].name, world.now)
        let registered = hubs[own].get(EdgeHost.self, namespace: Self.key.namespace, name: name)
        let move: MoveState? = registered?.move
        let atSite: HubAssignment? = world.canReachSite(host) ? world.clusterAtSite(0)?.assignedHub : nil
        let known: [HubAssignment?] = [atSite, move?.phase == .left ? move?.hub : nil]
        for case let next? in known where next.supersedes(followed[host], hostCA: String(own)) {
            followed[host] = next
            return
        }
        hubs[own].change(EdgeHost.self, namespace: Self.key.namespace, name: name, now: now) {
            $0.set(Condition(.reachable, .isTrue, reason: "Heartbeat"), now: now)
        }
        if move?.phase == .leaving {
            hubs[1 - own].change(EdgeHost.self, namespace: Self.key.namespace, name: name, now: now) {
                $0.certificateExpiry = SimulatedWorld.start
            }
        }
        guard registered != nil, world.leader(of: 0) == host, world.canReachSite(host) else { return }
        let exchange = LinkExchange(between: hubs[own].snapshot, and: world.sites[0].apiServer.snapshot)
        if !exchange.down.isEmpty, cluster(at: own)?.isMoving != false {
            violations.insert("a hub that does not manage the cluster writes to its site")
        }
        for mutation in exchange.down { _ = try? world.perform(mutation, on: .site(0), "link") }
        write(exchange.up, to: own)
    }

    private func hub(of host: Int) -> Int { followed[host]?.hostCA == "1" ? 1 : 0 }

    private mutating func chance(_ probability: Double) -> Bool { world.rng.bool(probability: probability) }

    private func writes(of step: ClusterMove.Step, from source: Int) -> (hub: Int, writes: [Mutation]) {
        guard case .write(let side, _, let mutations) = step else { return (source, []) }
        return (side == .source ? source : 1 - source, mutations)
    }

    @discardableResult
    private mutating func write(_ mutations: [Mutation], to hub: Int) -> Bool {
        let now = world.now
        for mutation in mutations {
            do { _ = try hubs[hub].perform(mutation, now: now) } catch { return false }
            checkInvariants()
        }
        return true
    }
}
