import ControlLoop
import CorbelAPI
import Disruption

/// Determines the next steps of a worker pool. Hosts join in parallel, and leave as the pool's budget permits.
///
///     host                                                  step
///     desired, failed                                       replace it with a spare, or wait for one
///     desired, without a Machine                            create the Machine, unless the pool is frozen
///     surplus, `covering` an unavailable desired host       wait for that host
///     surplus, `frozen`                                     none
///     surplus, `unready`                                    wait until it is `available` or `lost`
///     surplus, `lost`                                       remove it: the pool has nothing left to lose
///     surplus, `available`                                  remove it once its request is admitted
///
/// The pool is frozen before the pivot, and while an update changes hosts. The freeze never applies to a change that
/// the update may be waiting for: the removal of a host that is unavailable, in maintenance or needed by the control
/// plane, and the join of a spare, without which the failed host's pods may block every drain.
struct WorkerPoolPlan {
    enum Step {
        case create(host: String)
        case replace(HostReplacement)
        case requestRemoval(Machine)
        case remove(Machine)
        case wait(Wait, requeueAfter: Duration? = nil)
    }

    /// The state of a host that the pool no longer needs.
    private enum Surplus {
        case covering(String)
        case frozen
        /// Without a grace period, a brief network failure would remove all surplus hosts at once.
        case unready(remaining: Duration, of: Duration)
        case lost
        case available
    }

    private let scope: ClusterScope
    private let name: String
    /// The desired hosts; `nil` if the pool is being deleted.
    private let membership: PoolMembership?
    private let members: [MachineView]
    private let freeze: Wait?
    private let now: Timestamp

    init(pool name: String, membership: PoolMembership?, in scope: ClusterScope, now: Timestamp) {
        self.scope = scope
        self.name = name
        self.membership = membership
        self.now = now
        members = scope.workers(ofPool: name).map { MachineView($0, in: scope) }
        freeze =
            scope.acceptsWorkers
            ? scope.updateOfHosts?.membershipWait
            : Wait(
                .waitingForControlPlane, "workers join after the pivot", on: scope.edgeCluster?.key,
                unblockedBy: "the control plane is initialized and the pivot commits")
    }

    private var desired: [String] { membership?.hosts ?? [] }

    var steps: [Step] {
        var steps: [Step] = []
        let desired = desired
        let failed = members.first { $0.awaitsReplacement && desired.contains($0.host) && !$0.machine.isDeleting }
        if let failed, let membership {
            // Only one per pass, because each replacement writes the MachineSet's annotation.
            if let replacement = HostReplacement(of: failed.machine, membership, in: scope) {
                return [.replace(replacement)]
            }
            steps.append(.wait(membership.noSpareWait(for: failed.machine)))
        }
        let missing = desired.filter(scope.isFree)
        let surplus = members.filter { !desired.contains($0.host) }
        if missing.isEmpty, surplus.isEmpty { return steps }
        let joining = missing.filter { freeze == nil || scope.acceptsWorkers && membership?.isReplacement($0) == true }
        steps += joining.map { .create(host: $0) }
        if scope.hasWorkloadAPI { steps += scaleIn(surplus.filter { !$0.machine.isDeleting }) }
        if let freeze { steps.append(.wait(freeze)) }
        return steps
    }

    /// Machines with Cluster API's `delete-machine` annotation go first.
    private func scaleIn(_ surplus: [MachineView]) -> [Step] {
        var available: [MachineView] = []
        var steps: [Step] = []
        let covered = freeze == nil ? coveredHosts : [:]
        for view in surplus.filter(\.machine.leavesFirst) + surplus.filter({ !$0.machine.leavesFirst }) {
            switch covered[view.host].map(Surplus.covering) ?? state(of: view) {
            case .frozen: break
            case .covering(let host): steps.append(.wait(successorWait(of: view, for: host)))
            case .unready(let remaining, let limit):
                steps.append(.wait(wait(for: view, limit), requeueAfter: remaining))
            case .lost: steps.append(.remove(view.machine))
            case .available: available.append(view)
            }
        }
        // One at a time, because the gates see a removal only in the next snapshot. A host that counts against the
        // budget already goes first, since the others may be waiting for it.
        let next =
            available.first { $0.hostMachine?.disruptions.contains(where: \.isActive) == true } ?? available.first
        guard let next, let gates = next.removalGates(now: now) else { return steps }
        if gates.request.isActive { return steps + [.remove(next.machine)] }
        return steps + [gates.wait.map { .wait($0, requeueAfter: $0.retryInterval) } ?? .requestRemoval(next.machine)]
    }

    private func state(of view: MachineView) -> Surplus {
        guard view.hasJoined, let node = view.node else { return .lost }
        let isDisrupted = [.disrupted, .stalled].contains(scope.availability(of: view, now: now))
        // Removing a host that may still roll back would let the update disrupt a second one meanwhile.
        let awaitsTask = isDisrupted && freeze != nil && scope.activeUpdate?.isAborted != true
        guard node.isReady else {
            let limit = awaitsTask ? scope.returnTimeout : HealthThresholds.unreachableAfter
            let remaining = view.timeToReturn(within: limit, now: now)
            return remaining > .zero ? .unready(remaining: remaining, of: limit) : .lost
        }
        if isDisrupted { return awaitsTask ? .frozen : .lost }
        return freeze == nil || view.isInMaintenance || isNeededByControlPlane(view.host) ? .available : .frozen
    }

    private func isNeededByControlPlane(_ host: String) -> Bool {
        scope.controlPlanePool?.activeHosts.contains(host) == true && scope.updatesAwaitControlPlane
    }

    /// The unavailable desired host that each surplus host stays for.
    ///
    /// A host that the pool still names (it was scaled down, or is a spare) covers any unavailable host, so that a
    /// scale-down never removes the only hosts that work. A host that a user has removed from the pool covers only
    /// unavailable hosts beyond `maxUnavailable`, so that replacing all hosts at once does not empty the pool. A host
    /// that another pool names covers none: two hosts that swap pools would wait for each other.
    private var coveredHosts: [String: String] {
        guard let pool = membership?.pool else { return [:] }
        let serving = members.filter { !$0.machine.isDeleting && $0.runsWorkloads }.map(\.host)
        let surplus = serving.filter { !desired.contains($0) }
        var named = (pool.hosts + pool.spares).filter(surplus.contains)[...]
        let wantedElsewhere = scope.acceptedPools.flatMap(\.hosts)
        var removed = surplus.filter { !named.contains($0) && !wantedElsewhere.contains($0) }[...]
        var covered: [String: String] = [:]
        for (count, host) in desired.filter({ !serving.contains($0) }).enumerated() {
            if let cover = named.popFirst() ?? (count < pool.maxUnavailable ? nil : removed.popFirst()) {
                covered[cover] = host
            }
        }
        return covered
    }

    private func successorWait(of view: MachineView, for host: String) -> Wait {
        let scaled = desired.count < membership?.pool.hosts.count ?? 0 ? ", which is scaled to \(desired.count)," : ""
        return Wait(
            .waitingForSuccessor, "\(view.host) stays in the pool \(name)\(scaled) until \(host) is available",
            on: view.machine.key, unblockedBy: "\(host) is available, or the pool no longer names it")
    }

    private func wait(for view: MachineView, _ limit: Duration) -> Wait {
        Wait(
            .nodeNotReady, "\(view.host) is leaving the cluster, and its node is not ready", on: view.node?.key,
            since: view.node?.condition(.ready)?.lastTransitionTime,
            unblockedBy: "the node becomes ready, or has not been ready for \(limit.goNotation)")
    }
}
