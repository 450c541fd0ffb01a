import ControlLoop
import CorbelAPI
import Disruption

/// Determines the next step of a control plane. It takes one step at a time, and waits for every member to be healthy
/// in between. Until the pivot, ``ClusterInitialization`` decides; afterwards, the first row that yields a step does.
///
///     a host is            step
///     `obsolete`           remove it; it joins with a new Machine
///     `failed`             replace it, if its pool wants that and a spare is free
///     `unhealthySurplus`   remove it, after a grace period if it may only be restarting
///     `failed`             yield to a host that waits to join; otherwise wait
///     `failingToJoin`      yield likewise, unless a spare is going to replace it
///     in any state         wait, if it has started to join and is not a healthy member
///     `desired`            admit it, or first create its Machine
///     `surplus`            remove it once its successor has joined, and its disruption is admitted
///
/// Removing a voter needs the verdict of the ``PoolBudget``. Repairs never wait for an update. Joins and the last row
/// do, unless the update waits for them.
///
/// A host gets its Bootstrap task only after its admission, which requires that its agent has responded and that no
/// other host is joining. So a powered-off host blocks nothing, and etcd never gets two new members at once. An
/// admitted host may have added its member already, so the plan waits for it until it reports a failure.
struct ControlPlanePlan {
    enum Step {
        case create(host: String, HostConfig.Mode)
        case admit(HostMachine)
        case replace(HostReplacement)
        case requestRemoval(Machine)
        case remove(Machine)
        case wait(Wait, requeueAfter: Duration? = nil)
        case none
    }

    private enum State {
        /// Was a candidate to initialise the cluster, which another host has done.
        case obsolete
        case leaving
        /// Is no longer desired.
        case surplus, unhealthySurplus
        /// Is down, and not expected back.
        case failed
        case failingToJoin
        /// Is waiting for its admission, is joining, or is a member.
        case desired

        static func of(_ view: MachineView, isDesired: Bool, now: Timestamp) -> State {
            if view.machine.bootstrapMode == .initialize, !view.hasStartedJoining { return .obsolete }
            if view.machine.isDeleting { return .leaving }
            guard isDesired else {
                return view.machine.hostIsDead || view.blocker != nil ? .unhealthySurplus : .surplus
            }
            if view.hasFailed { return .failed }
            return view.keepsFailingToJoin(now: now) ? .failingToJoin : .desired
        }
    }

    private let scope: ClusterScope
    private let controlPlane: EdgeControlPlane
    private let membership: PoolMembership
    private let members: [MachineView]
    private let states: [State]
    private let now: Timestamp

    init(_ scope: ClusterScope, _ controlPlane: EdgeControlPlane, _ pool: HostPool, now: Timestamp) {
        self.now = now
        self.scope = scope
        self.controlPlane = controlPlane
        membership = PoolMembership(pool, owner: controlPlane, in: scope)
        members = scope.machines.filter(\.isControlPlane).map { MachineView($0, in: scope) }
        let desired = membership.hosts
        states = members.map { State.of($0, isDesired: desired.contains($0.host), now: now) }
    }

    var next: Step {
        let initialization = ClusterInitialization(membership, members, controlPlane, scope, now: now)
        if let step = initialization.next { return step }
        if let obsolete = hosts(.obsolete).first {
            return obsolete.machine.isDeleting ? .none : .remove(obsolete.machine)
        }
        if scope.awaitsPivot { return initialization.untilPivot }
        return repair ?? waitForMembers ?? waitForUpdate ?? grow ?? shrink ?? .none
    }

    private func hosts(_ state: State) -> [MachineView] { zip(members, states).filter { $1 == state }.map(\.0) }
    private var started: [MachineView] { members.filter(\.hasStartedJoining) }

    private func wait(before operation: PoolBudget.Operation, of view: MachineView) -> Step? {
        scope.controlPlaneBudget(now: now).verdict(on: operation, of: view.host).wait.map { .wait($0) }
    }

    // MARK: Repairs

    /// Removes a host that keeps others from joining: etcd refuses to add a member while an existing one is down.
    private var repair: Step? {
        // Admitted hosts come first, since only they block others.
        let failed = hosts(.failed).first(where: \.hasStartedJoining) ?? hosts(.failed).first
        if let failed {
            if let wait = wait(before: .replace, of: failed) { return wait }
            if failed.awaitsReplacement, let replacement = HostReplacement(of: failed.machine, membership, in: scope) {
                return .replace(replacement)
            }
        }
        if let step = removeUnhealthySurplus { return step }
        if let failed, failed.hasStartedJoining {
            return yield(failed)
                ?? (failed.awaitsReplacement ? .wait(membership.noSpareWait(for: failed.machine)) : nil)
        }
        guard let failing = hosts(.failingToJoin).first,
            !membership.pool.replacesFailedHosts || membership.freeSpare(for: failing.host, in: scope) == nil,
            started.allSatisfy({ $0.host == failing.host || $0.blocker == nil })
        else { return nil }
        return yield(failing)
    }

    /// Removes a host if another one is ready to join. It gets a new Machine afterwards, and joins last. The other
    /// host's Machine is created first, or the removed host would be admitted again.
    private func yield(_ view: MachineView) -> Step? {
        guard waitForUpdate == nil, let next = grow else { return nil }
        if case .admit = next { return .remove(view.machine) }
        return next
    }

    /// The only voter stays, because it has the only copy of the data. Its successor waits until it is healthy.
    private var removeUnhealthySurplus: Step? {
        guard let view = hosts(.unhealthySurplus).first(where: { !scope.quorum.isOnlyVoter($0.host) }) else {
            return nil
        }
        if let wait = wait(before: .remove, of: view) { return wait }
        guard let delay = gracePeriod(of: view), let wait = view.blocker else { return .remove(view.machine) }
        return .wait(wait, requeueAfter: delay)
    }

    /// Returns how much longer a surplus member may be unhealthy; `nil` if that time is over. Removing it before its
    /// successor has joined shrinks the control plane.
    private func gracePeriod(of view: MachineView) -> Duration? {
        guard view.hasJoined, !view.machine.hostIsDead else { return nil }
        let limit = HealthThresholds.unreachableAfter
        let ready = view.machine.condition(.ready)
        guard ready?.status == .isFalse, let since = ready?.lastTransitionTime else { return limit }
        return since.notBefore(scope.snapshot.watchedSince, now: now).remaining(of: limit, now: now)
    }

    // MARK: Scaling

    private var waitForMembers: Step? {
        scope.controlPlaneBudget(now: now).verdict(on: .join, of: "").wait.map { .wait($0) }
    }

    private var waitForUpdate: Step? {
        guard Set(started.map(\.host)) != Set(membership.hosts), let update = scope.updateOfHosts,
            !scope.updatesAwaitControlPlane
        else { return nil }
        return .wait(update.membershipWait)
    }

    private var grow: Step? {
        let inOrder = membership.hosts.compactMap { host in members.first { $0.host == host } }
        if let next = inOrder.first(where: \.canStartJoining)?.hostMachine { return .admit(next) }
        return membership.hosts.first(where: scope.isFree).map { .create(host: $0, .join) }
    }

    /// The leader leaves last, so that leadership moves at most once.
    private var shrink: Step? {
        let surplus = hosts(.surplus)
        guard let first = surplus.first else { return nil }
        guard started.count > membership.hosts.count + unclaimed.count else { return .wait(successorWait(of: first)) }
        let follower = surplus.first { $0.hostMachine?.datastoreMember?.isLeader != true }
        let disrupted = surplus.first { $0.hostMachine?.disruptions.contains(where: \.isActive) == true }
        let view = disrupted ?? surplus.first(where: \.machine.leavesFirst) ?? follower ?? first
        if let wait = wait(before: .remove, of: view) { return wait }
        guard let gates = view.removalGates(now: now), !gates.request.isActive else { return .remove(view.machine) }
        return gates.wait.map { .wait($0, requeueAfter: $0.retryInterval) } ?? .requestRemoval(view.machine)
    }

    /// The hosts that the spec names and the hub has not claimed yet. They are missing from `membership`, so without
    /// them a replacement would look like a scale-in.
    private var unclaimed: [String] {
        let requested = scope.edgeCluster.map { $0.scaled($0.pools) } ?? []
        let named = requested.first { $0.role == .controlPlane }?.activeHosts ?? []
        return named.filter { !membership.pool.hosts.contains($0) && scope.machine(ofHost: $0) == nil }
    }

    private func successorWait(of view: MachineView) -> Wait {
        Wait(
            .waitingForSuccessor,
            "\(view.host) stays in the control plane until another host has joined in its place", on: view.machine.key,
            unblockedBy: "every host that the pool \(membership.pool.name) names has joined, or it names others")
    }
}
