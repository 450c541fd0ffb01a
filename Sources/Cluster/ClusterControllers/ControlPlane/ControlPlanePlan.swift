import ControlLoop
import CorbelAPI

/// Determines the next step of a control plane. It takes one step at a time, and waits for every member to be healthy
/// in between.
///
///     situation, first match                                     step
///     the infrastructure is not provisioned                      wait
///     no host has started to join                                see ``ClusterInitialization``
///     the first host keeps failing to initialise the cluster     let another host initialise it
///     an Init candidate is left after another host has started   remove it; it joins later
///     the pivot is not committed                                 wait
///     a host keeps failing to join, another is available         remove it; it joins after the other host
///     a member has failed, a spare is free                       replace it with the spare
///     a surplus member is dead or unhealthy                      remove it if the others keep quorum; wait five
///                                                                minutes if it may only be restarting
///     a member has failed, no spare is free, another host waits  remove it; it joins after the other host
///     an admitted host is not a healthy member                   wait, unless etcd has two members, both healthy
///     an update is changing hosts                                wait, unless the update needs the membership change
///     an available host is not admitted                          admit it
///     a desired host has no Machine                              create the Machine
///     a member is surplus, and its successor has joined          remove it, if quorum and three members remain
///
/// A host gets its Bootstrap task only after its admission, which requires that its agent has responded and that no
/// other host is joining. So a powered-off host blocks nothing, and etcd never gets two new members at once. An
/// admitted host may have added its member already, so the plan waits for it until it reports a failure.
struct ControlPlanePlan {
    enum Step {
        case create(host: String, HostConfig.Mode)
        case admit(HostMachine)
        case replace(Machine, spare: String, membership: PoolMembership)
        case remove(Machine)
        case wait(Wait, requeueAfter: Duration? = nil)
        case none
    }

    /// How long after its admission a host may keep failing to join before it yields to the next host.
    private static let joinTimeout = Duration.seconds(900)

    private let scope: ClusterScope
    private let controlPlane: EdgeControlPlane
    private let pool: HostPool
    private let membership: PoolMembership
    private let members: [MachineView]
    private let quorum: DatastoreQuorum
    private let now: Timestamp

    init(_ scope: ClusterScope, _ controlPlane: EdgeControlPlane, _ pool: HostPool, now: Timestamp) {
        self.now = now
        self.scope = scope
        self.controlPlane = controlPlane
        self.pool = pool
        membership = PoolMembership(pool, owner: controlPlane, in: scope)
        members = scope.machines.filter(\.isControlPlane).map { MachineView($0, in: scope) }
        quorum = scope.quorum
    }

    var next: Step {
        guard scope.cluster?.infrastructureProvisioned == true else { return .wait(infrastructureWait) }
        if !members.contains(where: \.hasStartedJoining) {
            return ClusterInitialization(membership, members, controlPlane, scope, now: now).next
        }
        if let step = reassignInit { return step }
        // Another candidate has initialised the cluster. This one needs a new Machine with the mode Join.
        if let candidate = members.first(where: { $0.machine.bootstrapMode == .initialize && !$0.hasStartedJoining }) {
            return candidate.machine.isDeleting ? .none : .remove(candidate.machine)
        }
        if scope.awaitsPivot { return beforePivot }
        return requeueJoin ?? replaceFailedMember ?? removeUnhealthySurplus ?? removeFailedMember
            ?? waitForUnhealthyMember ?? waitForUpdate ?? admitNext ?? createNext ?? scaleIn ?? .none
    }

    private var desired: Set<String> { Set(membership.hosts) }
    private var surplus: [MachineView] { members.filter { !desired.contains($0.host) && !$0.machine.isDeleting } }

    /// Lets another host initialise the cluster if the first host keeps failing or is being deleted. Before the pivot,
    /// nothing else would replace that host.
    private var reassignInit: Step? {
        guard scope.awaitsPivot, let first = members.first(where: \.hasStartedJoining), !first.hasBootstrapped else {
            return nil
        }
        if first.machine.isDeleting { return members.contains(where: \.canStartJoining) ? .wait(pivotWait) : nil }
        guard desired.contains(first.host), keepsFailingToJoin(first) else { return nil }
        if members.contains(where: \.canStartJoining) { return .remove(first.machine) }
        let next = membership.hosts.first(where: scope.isFree)
        return next.map { .create(host: $0, .initialize) } ?? first.blocker.map { .wait($0) }
    }

    /// Waits for the pivot, because only the first host runs until then. If the pool no longer names that host, it is
    /// removed, but only while it has not bootstrapped: afterwards, it has the only etcd member.
    private var beforePivot: Step {
        let hasMember = members.contains { $0.hostMachine?.hasBootstrapped == true }
        if !hasMember, let unwanted = surplus.first { return .remove(unwanted.machine) }
        return .wait(members.compactMap(\.blocker).first { $0.reason == .hostBooting } ?? pivotWait)
    }

    /// A desired host that its MachineHealthCheck has marked. Admitted hosts come first, since they block other joins.
    private var failed: MachineView? {
        let failed = members.filter { $0.awaitsReplacement && desired.contains($0.host) && !$0.machine.isDeleting }
        return failed.first(where: \.hasStartedJoining) ?? failed.first
    }

    /// Replaces a failed host with a spare. Removing a member needs the quorum of the others.
    private var replaceFailedMember: Step? {
        guard let failed else { return nil }
        guard members.count > 1, quorum.survivesRemoval(of: failed.host) else {
            return .wait(
                Wait(
                    .replacementRefused, quorum.lossMessage(of: "removing", host: failed.host), on: failed.machine.key,
                    unblockedBy: "\(failed.host) comes back"
                        + (members.count > 1 ? ", or enough of the other members become healthy" : "")))
        }
        return membership.freeSpare(for: failed.host, in: scope).map { spare in
            .replace(failed.machine, spare: spare, membership: membership)
        }
    }

    /// Removes a failed member without a spare, if another host is ready to join: etcd refuses to add a member while an
    /// existing one is down. The failed host joins again when it is back.
    private var removeFailedMember: Step? {
        guard let failed, failed.hasStartedJoining else { return nil }
        if waitForUpdate == nil, let next = admitNext ?? createNext {
            if case .admit = next { return .remove(failed.machine) }
            return next
        }
        return .wait(
            Wait(
                .noSpare, "\(failed.host) has failed, and the pool \(pool.name) has no free spare",
                on: failed.machine.key, unblockedBy: "the host comes back, or the pool names another spare"))
    }

    /// Removes an unhealthy surplus member before its successor has joined. `waitForUnhealthyMember` would otherwise
    /// block that successor forever.
    private var removeUnhealthySurplus: Step? {
        guard let member = surplus.first(where: { $0.machine.hostIsDead || $0.blocker != nil }) else { return nil }
        if let wait = minimumSizeWait(of: member) { return .wait(wait) }
        let holdsVote = quorum.voters.contains { $0.host == member.host }
        // The only voter has the only copy of the data, so its successor has to wait until it is healthy.
        if holdsVote, quorum.voters.count == 1 { return nil }
        if holdsVote, !quorum.survivesRemoval(of: member.host) { return .wait(quorumWait(of: member)) }
        let delay = gracePeriod(of: member)
        if delay > .zero, let wait = member.blocker { return .wait(wait, requeueAfter: delay) }
        return .remove(member.machine)
    }

    /// Returns how much longer a surplus member may be unhealthy before it is removed. It may only be restarting, and
    /// removing it before its successor has joined would shrink the control plane.
    private func gracePeriod(of member: MachineView) -> Duration {
        guard member.hasJoined, !member.machine.hostIsDead else { return .zero }
        let limit = HealthThresholds.unreachableAfter
        let ready = member.machine.condition(.ready)
        guard ready?.status == .isFalse, let since = ready?.lastTransitionTime else { return limit }
        return since.notBefore(scope.snapshot.watchedSince, now: now).remaining(of: limit, now: now) ?? .zero
    }

    /// Removes a host that keeps failing to join, so that it does not block the hosts after it. It gets a new Machine
    /// and joins last. `replaceFailedMember` takes precedence if a spare is free.
    private var requeueJoin: Step? {
        let started = members.filter(\.hasStartedJoining)
        guard waitForUpdate == nil, let failed = started.first(where: keepsFailingToJoin),
            desired.contains(failed.host),
            !pool.replacesFailedHosts || membership.freeSpare(for: failed.host, in: scope) == nil,
            started.allSatisfy({ $0.host == failed.host || $0.blocker == nil })
        else { return nil }
        // Create the next host's Machine first. Otherwise the removed host would get its Machine back first, and be
        // admitted again.
        return admitNext == nil ? createNext : .remove(failed.machine)
    }

    private func keepsFailingToJoin(_ view: MachineView) -> Bool {
        guard view.hasFailedToJoin, let admitted = view.hostMachine?.admittedAt else { return false }
        return admitted.remaining(of: Self.joinTimeout, now: now) == nil
    }

    private var waitForUnhealthyMember: Step? {
        members.filter { $0.hasStartedJoining && !awaitsThirdMember($0) }.compactMap(\.blocker).first.map { .wait($0) }
    }

    /// Whether a member's unready node must not block joins. With two members, etcd can spare neither, so an agent that
    /// has to reboot for a rollback waits for a third member. Waiting for that node would deadlock.
    private func awaitsThirdMember(_ view: MachineView) -> Bool {
        quorum.voters.count == 2 && quorum.healthy == 2 && view.isHealthyVoter && view.blocker?.reason == .nodeNotReady
    }

    /// Defers membership changes while an update changes hosts, except where the update itself waits for the change.
    private var waitForUpdate: Step? {
        let present = members.filter(\.hasStartedJoining).map(\.host).sorted()
        let hasWork = present != desired.sorted()
        guard hasWork, let update = scope.updateOfHosts else { return nil }
        // With fewer than three members, `RolloutGates` waits for more to join.
        if present.count < 3, desired.count > present.count { return nil }
        // With two members, etcd can spare neither for the update, so the surplus member has to leave first.
        if present.count == 2, desired.count == 1 { return nil }
        return .wait(update.membershipWait)
    }

    private var admitNext: Step? {
        membership.hosts.lazy.compactMap { host in members.first { $0.host == host } }
            .first(where: \.canStartJoining)?.hostMachine.map { .admit($0) }
    }

    private var createNext: Step? { membership.hosts.first(where: scope.isFree).map { .create(host: $0, .join) } }

    private var scaleIn: Step? {
        // A healthy member stays until its successor has joined.
        guard members.filter(\.hasStartedJoining).count > desired.count + unclaimed.count else {
            return surplus.first.map { .wait(successorWait(of: $0)) }
        }
        // The leader leaves last, so that leadership moves at most once.
        let ordered = surplus.sorted { !isLeader($0) && isLeader($1) }
        guard
            let machine = ordered.first(where: { $0.machine.annotation(WellKnown.deleteMachine) != nil })
                ?? ordered.first
        else { return nil }
        if let wait = minimumSizeWait(of: machine) { return .wait(wait) }
        guard quorum.survivesRemoval(of: machine.host) else { return .wait(quorumWait(of: machine)) }
        return .remove(machine.machine)
    }

    /// The hosts that the spec names and the hub has not claimed yet. They are missing from `pool`, so without them a
    /// replacement would look like a scale-in.
    private var unclaimed: [String] {
        let requested = scope.edgeCluster.map { $0.scaled($0.pools) } ?? []
        let named = requested.first { $0.role == .controlPlane }?.activeHosts ?? []
        return named.filter { !pool.hosts.contains($0) && scope.machine(ofHost: $0) == nil }
    }

    private func isLeader(_ view: MachineView) -> Bool { view.hostMachine?.datastoreMember?.isLeader ?? false }

    private func successorWait(of view: MachineView) -> Wait {
        Wait(
            .waitingForSuccessor,
            "\(view.host) stays in the control plane until another host has joined in its place", on: view.machine.key,
            unblockedBy: "every host that the pool \(pool.name) names has joined, or it names others")
    }

    private func minimumSizeWait(of view: MachineView) -> Wait? {
        guard members.count >= 3, desired.count < 3 else { return nil }
        return Wait(
            .scaleInRefused,
            "removing \(view.host) would leave \(desired.count) of \(members.count) control-plane hosts: "
                + "below 3 the cluster no longer survives the loss of a host",
            on: view.machine.key,
            unblockedBy: "the pool \(pool.name) names at least 3 hosts that are registered and approved")
    }

    private func quorumWait(of view: MachineView) -> Wait {
        Wait(
            .quorumAtRisk, quorum.lossMessage(of: "removing", host: view.host), on: view.machine.key,
            unblockedBy: "the unhealthy members become healthy")
    }

    private var infrastructureWait: Wait {
        Wait(
            .waitingForInfrastructure, "the HostCluster is not provisioned",
            on: HostCluster.key(namespace: scope.namespace, name: scope.name),
            unblockedBy: "the HostCluster reports status.initialization.provisioned")
    }

    private var pivotWait: Wait {
        Wait(
            .waitingForPivot, "the other hosts join after the pivot",
            on: scope.edgeCluster?.key,
            unblockedBy: "the pivot commits")
    }
}
