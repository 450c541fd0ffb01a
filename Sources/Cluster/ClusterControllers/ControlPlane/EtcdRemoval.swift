import ControlLoop
import CorbelAPI

/// Removes a host's etcd member through a task on another member's host.
struct EtcdRemoval {
    enum State {
        case waiting(Wait)
        case done
    }

    private let member: EtcdMember
    private let host: HostMachine
    private let scope: ClusterScope
    private let term: LeadershipTerm
    private let now: Timestamp

    init(of member: EtcdMember, from host: HostMachine, scope: ClusterScope, term: LeadershipTerm, now: Timestamp) {
        self.member = member
        self.host = host
        self.scope = scope
        self.term = term
        self.now = now
    }

    private var removal: RetriedTask { RetriedTask(name: "remove-etcd-member-\(member.id)") }

    func advance(_ decision: inout Decision) -> State {
        guard scope.plane == .site else { return .waiting(pivotWait) }
        let quorum = scope.quorum
        let healthy = Set(quorum.voters.filter(\.isHealthy).map(\.host))
        let others = scope.hostMachines.filter { $0.hostName != host.hostName && healthy.contains($0.hostName) }
        let asked = (others + [host]).compactMap { host in
            host.task.flatMap { removal.attempt(in: $0.id) }.map { (host, number: $0) }
        }
        let last = asked.max { $0.number < $1.number }
        if let (helper, number) = last, let state = state(of: helper, number, &decision) { return state }
        let busy = scope.hostMachines.first {
            $0.hostName != host.hostName && $0.mayBeDown && !isHeldUp($0, quorum)
        }
        // A learner has no vote, so etcd can spare it even while another member is down.
        if let busy, !member.isLearner {
            // A lack of progress causes no event.
            decision.requeue(after: .seconds(60))
            return .waiting(
                Wait(
                    "WaitingForHost",
                    "the etcd member of \(host.hostName) is kept while that of \(busy.hostName) may be down",
                    on: busy.key, since: busy.currentTaskStatus?.since,
                    unblockedBy: "the agent of \(busy.hostName) finishes its task \(busy.task?.type.rawValue ?? "")"))
        }
        guard quorum.survivesRemoval(of: host.hostName) else {
            let message = quorum.refusal(of: "removing", host: host.hostName)
            return .waiting(
                Wait("QuorumAtRisk", message, on: host.key, unblockedBy: "the unhealthy members become healthy"))
        }
        // A host that an update has prepared is prepared again afterwards.
        let free = others.filter { $0.canTakeUpdateTask && !scope.isAboutToHaltUpdate($0) }
        // If all others wait for this very removal, the member removes itself.
        let isAlone = healthy.contains(host.hostName) && others.allSatisfy { $0.mayBeDown && isHeldUp($0, quorum) }
        guard let helper = free.first(where: \.isIdle) ?? free.first ?? (isAlone && host.isIdle ? host : nil) else {
            return .waiting(
                Wait(
                    "NoHelper", "no other control-plane host is free to remove the etcd member of \(host.hostName)",
                    on: host.key,
                    unblockedBy: "another control-plane host finishes its task"))
        }
        var told = helper
        let task = HostTask(
            id: removal.id(attempt: (last?.number ?? 0) + 1), type: .removeEtcdMember, epoch: scope.epoch,
            leaseTransitions: term.transitions,
            parameters: ["member": member.id, "host": host.hostName])
        told.attempt(task, now: now)
        decision.update(told, from: helper)
        return .waiting(wait(on: helper))
    }

    /// Whether a host that may be down has been up all along, since etcd cannot spare it while the other member counts.
    /// The host says so; or it is healthy and has made no progress for as long as its cluster may take to recover, and
    /// the other member is dead.
    private func isHeldUp(_ busy: HostMachine, _ quorum: EtcdQuorum) -> Bool {
        let unhealthy = quorum.unhealthyHosts
        guard !unhealthy.contains(busy.hostName), let status = busy.currentTaskStatus else { return false }
        if status.reason == HostTaskStatus.waitingForEtcd { return true }
        guard unhealthy.contains(host.hostName), let since = status.since else { return false }
        return now - since >= scope.validateLimit
    }

    /// Returns the state of an attempt, or `nil` if it has failed and the next one is due.
    private func state(of helper: HostMachine, _ attempt: Int, _ decision: inout Decision) -> State? {
        guard let status = helper.currentTaskStatus, status.phase.isFinal else { return .waiting(wait(on: helper)) }
        if status.phase == .done { return .done }
        guard let rest = RetriedTask.rest(of: helper, after: attempt, now: now) else { return nil }
        decision.requeue(after: rest)
        return .waiting(
            Wait(
                "EtcdRemovalFailed",
                "\(helper.hostName) could not remove the etcd member of \(host.hostName): \(status.message)",
                on: helper.key, since: status.since,
                unblockedBy: "the removal succeeds; it is retried within \(RetriedTask.longestDelayInMinutes) minutes"))
    }

    /// The wait before the pivot commits, while no other host has a member.
    private var pivotWait: Wait {
        Wait(
            "WaitingForPivot",
            "\(host.hostName) has the only etcd member, and leaves when others have joined at the site", on: host.key,
            unblockedBy:
                "the pivot commits; or, if \(host.hostName) is permanently lost, the cluster is deleted and created "
                + "again")
    }

    private func wait(on helper: HostMachine) -> Wait {
        let status = helper.currentTaskStatus
        // With a full disk, for example, a host cannot record that it has finished, and so does not report it.
        let obstacle = status.flatMap { $0.reason.isEmpty ? nil : ": \($0.message)" } ?? ""
        return Wait(
            "RemovingEtcdMember", "\(helper.hostName) is removing the etcd member of \(host.hostName)\(obstacle)",
            on: helper.key, since: status?.since, unblockedBy: "the agent of \(helper.hostName) finishes its task")
    }
}

extension HostMachine {
    /// Whether the host has passed the gate of a step that may take its etcd member down.
    fileprivate var mayBeDown: Bool {
        guard role == .controlPlane, hasBootstrapped, task?.target != nil, mayProceed else {
            return false
        }
        return currentTaskStatus?.phase.isFinal != true
    }
}
