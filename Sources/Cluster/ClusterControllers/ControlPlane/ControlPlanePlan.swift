import ControlLoop
import CorbelAPI

/// Determines the next step of a control plane. Steps are taken one at a time, when every member is healthy again.
///
///     situation, first match                              step
///     the infrastructure is not provisioned               wait
///     no host has begun                                   see ``ClusterInitialization``
///     the first host keeps failing to begin               have another one begin in its place
///     a host that was to begin, and another has           remove it: it joins later
///     the hub still runs the cluster                   wait for the pivot
///     a host keeps failing to join, another is available  remove it, so that it joins after the other one
///     a member has failed, a spare is free                replace it with the spare
///     a member that is to leave is dead or unhealthy      remove it, if a majority of the other members is healthy;
///                                                         one that may be restarting gets five minutes
///     a host has failed, no spare is free, another waits  remove it, so that it joins after the other one
///     a host that has begun is not a healthy member       wait for it, unless etcd has two members, both healthy
///     an update is in progress                            wait for it, unless it waits for members to join or leave
///     an available host has not begun                     admit it
///     a wanted host has no machine                        create it, so that the host can be told once it is available
///     a member is to leave, its successor has joined      remove it, unless quorum breaks or fewer than 3 are left
///
/// A host is told to join only after it was admitted, and it is admitted when its agent is available and no other
/// host is joining. So a host that is off blocks nothing, and etcd never gets two members at once. An admitted host
/// is waited for until it reports that it has failed, because its progress is unknown.
struct ControlPlanePlan {
    enum Step {
        case create(host: String, HostConfig.Mode)
        case admit(HostMachine)
        case replace(Machine, spare: String, membership: PoolMembership)
        case remove(Machine)
        case wait(Wait, requeueAfter: Duration? = nil)
        case none
    }

    /// How long a host may fail to join before it makes way for the next one.
    private static let joinLimit = Duration.seconds(900)

    private let scope: ClusterScope
    private let controlPlane: EdgeControlPlane
    private let pool: HostPool
    private let membership: PoolMembership
    private let members: [MachineView]
    private let quorum: EtcdQuorum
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
        if !members.contains(where: \.hasBegun) {
            return ClusterInitialization(membership, members, controlPlane, scope, now: now).next
        }
        if let successor = newBeginning { return successor }
        if let candidate = members.first(where: { $0.machine.bootstrapMode == .initialize && !$0.hasBegun }) {
            return candidate.machine.isDeleting ? .none : .remove(candidate.machine)
        }
        guard scope.plane == .site else { return beforePivot }
        return turnover ?? remediation ?? unhealthyMemberRemoval ?? relief ?? obstacle ?? updateUnderWay ?? admission
            ?? join ?? scaleIn ?? .none
    }

    private var wanted: Set<String> { Set(membership.hosts) }
    private var leaving: [MachineView] { members.filter { !wanted.contains($0.host) && !$0.machine.isDeleting } }

    /// The step if the host that is to initialise the cluster keeps failing, or is leaving: another one takes its
    /// place.
    private var newBeginning: Step? {
        guard scope.plane == .hub, let first = members.first(where: \.hasBegun), !first.hasBootstrapped else {
            return nil
        }
        if first.machine.isDeleting { return members.contains(where: \.canBegin) ? .wait(pivotWait) : nil }
        guard wanted.contains(first.host), keepsFailingToJoin(first) else { return nil }
        if members.contains(where: \.canBegin) { return .remove(first.machine) }
        let next = membership.hosts.first(where: scope.isFree)
        return next.map { .create(host: $0, .initialize) } ?? first.obstacle.map { .wait($0) }
    }

    /// The step before the pivot, while the host that initialises the cluster is the only one. A host that is no
    /// longer wanted makes way before it is a member.
    private var beforePivot: Step {
        let hasMember = members.contains { $0.hostMachine?.hasBootstrapped == true }
        if !hasMember, let unwanted = leaving.first { return .remove(unwanted.machine) }
        return .wait(members.compactMap(\.obstacle).first(where: isOfHost) ?? pivotWait)
    }

    private var failed: MachineView? {
        let failed = members.filter { $0.awaitsReplacement && wanted.contains($0.host) && !$0.machine.isDeleting }
        return failed.first(where: \.hasBegun) ?? failed.first
    }

    private var remediation: Step? {
        guard let failed else { return nil }
        guard members.count > 1, quorum.survivesRemoval(of: failed.host) else {
            return .wait(
                Wait(
                    "ReplacementRefused", quorum.refusal(of: "removing", host: failed.host), on: failed.machine.key,
                    unblockedBy: "the host \(failed.host) comes back"
                        + (members.count > 1 ? ", or enough of the other members become healthy" : "")))
        }
        return membership.freeSpare(for: failed.host, in: scope).map { spare in
            .replace(failed.machine, spare: spare, membership: membership)
        }
    }

    /// The step if no spare can replace a failed host. etcd admits no member while another one is dead, so the host
    /// makes way for one that could join, and joins again once it is back.
    private var relief: Step? {
        guard let failed, failed.hasBegun else { return nil }
        if updateUnderWay == nil, let next = admission ?? join {
            if case .admit = next { return .remove(failed.machine) }
            return next
        }
        return .wait(
            Wait(
                "NoSpare", "the host \(failed.host) has failed and the pool \(pool.name) has no free spare",
                on: failed.machine.key, unblockedBy: "the host comes back, or the pool names another spare"))
    }

    private var unhealthyMemberRemoval: Step? {
        guard let sick = leaving.first(where: { $0.machine.hostIsDead || $0.obstacle != nil }) else { return nil }
        if let refusal = sizeRefusal(of: sick) { return .wait(refusal) }
        let holdsVote = quorum.voters.contains { $0.host == sick.host }
        // The only member stays, and its successor waits until it is healthy.
        if holdsVote, quorum.voters.count == 1 { return nil }
        if holdsVote, !quorum.survivesRemoval(of: sick.host) { return .wait(quorumRefusal(of: sick)) }
        let rest = patience(with: sick)
        if rest > .zero, let wait = sick.obstacle { return .wait(wait, requeueAfter: rest) }
        return .remove(sick.machine)
    }

    /// Returns how much longer a member that is to leave may be unhealthy. It may only be restarting, for an update for
    /// example, and its successor may not be there yet.
    private func patience(with sick: MachineView) -> Duration {
        guard sick.hasJoined, !sick.machine.hostIsDead else { return .zero }
        let limit = HealthThresholds.unreachableAfter
        let ready = sick.machine.condition("Ready")
        guard ready?.status == .isFalse, let since = ready?.lastTransitionTime else { return limit }
        return since.orNoticed(at: scope.snapshot.watchedSince, now: now).rest(of: limit, now: now) ?? .zero
    }

    /// The removal of a host that keeps failing to join while another one is available. That one joins next, and the
    /// removed host after it.
    private var turnover: Step? {
        let begun = members.filter(\.hasBegun)
        guard updateUnderWay == nil, let failed = begun.first(where: keepsFailingToJoin), wanted.contains(failed.host),
            !pool.replacesFailedHosts || membership.freeSpare(for: failed.host, in: scope) == nil,
            begun.allSatisfy({ $0.host == failed.host || $0.obstacle == nil })
        else { return nil }
        // Without a Machine, the other one could not be told before the removed host is available again.
        return admission == nil ? join : .remove(failed.machine)
    }

    private func keepsFailingToJoin(_ view: MachineView) -> Bool {
        guard view.hasFailedToJoin, let admitted = view.hostMachine?.admittedAt else { return false }
        return admitted.rest(of: Self.joinLimit, now: now) == nil
    }

    private var obstacle: Step? {
        members.filter { $0.hasBegun && !awaitsThirdMember($0) }.compactMap(\.obstacle).first.map { .wait($0) }
    }

    /// Whether a host does not block the others although its node is not ready. With two etcd members, neither can be
    /// spared, so the host can only roll back once there is a third.
    private func awaitsThirdMember(_ view: MachineView) -> Bool {
        quorum.voters.count == 2 && quorum.healthy == 2 && view.servesEtcd && view.obstacle?.reason == "NodeNotReady"
    }

    private var updateUnderWay: Step? {
        let present = members.filter(\.hasBegun).map(\.host).sorted()
        let hasWork = present != wanted.sorted()
        guard hasWork, let update = scope.updateOfHosts else { return nil }
        // A control plane of fewer than three members survives no loss, so the update itself waits for more.
        if present.count < 3, wanted.count > present.count { return nil }
        // Of two members, etcd can spare neither for the update, so the one that is to leave goes first.
        if present.count == 2, wanted.count == 1 { return nil }
        return .wait(update.membershipWait)
    }

    private var admission: Step? {
        membership.hosts.lazy.compactMap { host in members.first { $0.host == host } }
            .first(where: \.canBegin)?.hostMachine.map { .admit($0) }
    }

    private var join: Step? { membership.hosts.first(where: scope.isFree).map { .create(host: $0, .join) } }

    private var scaleIn: Step? {
        // A host that still works stays until its successor has joined.
        guard members.filter(\.hasBegun).count > wanted.count + unclaimed.count else {
            return leaving.first.map { .wait(successorWait(of: $0)) }
        }
        // The leader leaves last, so that leadership moves at most once.
        let ordered = leaving.sorted { !leads($0) && leads($1) }
        guard
            let machine = ordered.first(where: { $0.machine.annotation(WellKnown.deleteMachine) != nil })
                ?? ordered.first
        else { return nil }
        if let refusal = sizeRefusal(of: machine) { return .wait(refusal) }
        guard quorum.survivesRemoval(of: machine.host) else { return .wait(quorumRefusal(of: machine)) }
        return .remove(machine.machine)
    }

    /// The hosts that are to join once the hub has claimed them. Until then, only the spec names them.
    private var unclaimed: [String] {
        let requested = scope.edgeCluster.map { $0.scaled($0.pools) } ?? []
        let named = requested.first { $0.role == .controlPlane }?.activeHosts ?? []
        return named.filter { !pool.hosts.contains($0) && scope.machine(ofHost: $0) == nil }
    }

    private func leads(_ view: MachineView) -> Bool {
        view.hostMachine.flatMap(EtcdMember.init(of:))?.isLeader ?? false
    }

    private func isOfHost(_ wait: Wait) -> Bool { wait.reason == "HostBooting" }

    private func successorWait(of view: MachineView) -> Wait {
        Wait(
            "WaitingForSuccessor",
            "\(view.host) stays in the control plane until another host has joined in its place", on: view.machine.key,
            unblockedBy: "every host that the pool \(pool.name) names has joined, or it names others")
    }

    private func sizeRefusal(of view: MachineView) -> Wait? {
        guard members.count >= 3, wanted.count < 3 else { return nil }
        return Wait(
            "ScaleInRefused",
            "removing \(view.host) would leave \(wanted.count) of \(members.count) control-plane hosts: "
                + "below 3 the cluster no longer survives the loss of a host",
            on: view.machine.key,
            unblockedBy: "the pool \(pool.name) names at least 3 hosts that are registered and approved")
    }

    private func quorumRefusal(of view: MachineView) -> Wait {
        Wait(
            "QuorumAtRisk", quorum.refusal(of: "removing", host: view.host), on: view.machine.key,
            unblockedBy: "the unhealthy members become healthy")
    }

    private var infrastructureWait: Wait {
        Wait(
            "WaitingForInfrastructure", "the HostCluster is not provisioned",
            on: HostCluster.key(namespace: scope.namespace, name: scope.name),
            unblockedBy: "the HostCluster reports status.initialization.provisioned")
    }

    private var pivotWait: Wait {
        Wait(
            "WaitingForPivot", "the other hosts join when the site runs the cluster's objects",
            on: scope.edgeCluster?.key,
            unblockedBy: "the pivot commits")
    }
}
