import ControlLoop
import CorbelAPI

/// Removes a host's etcd member through a task on another member's host.
struct DatastoreMemberRemoval {
    enum State {
        case waiting(Wait)
        case done
    }

    private let member: DatastoreStatus
    private let host: HostMachine
    private let scope: ClusterScope
    private let term: LeadershipTerm
    private let now: Timestamp

    init(of member: DatastoreStatus, from host: HostMachine, scope: ClusterScope, term: LeadershipTerm, now: Timestamp)
    {
        self.member = member
        self.host = host
        self.scope = scope
        self.term = term
        self.now = now
    }

    private var removal: RetriedTask { RetriedTask(name: "remove-etcd-member-\(member.id)") }

    func advance(_ decision: inout Decision) -> State {
        if scope.awaitsPivot { return .waiting(pivotWait) }
        let quorum = scope.quorum
        let healthy = Set(quorum.voters.filter(\.isHealthy).map(\.host))
        let others = scope.hostMachines.filter { $0.hostName != host.hostName && healthy.contains($0.hostName) }
        let attempts = (others + [host]).compactMap { host in
            host.task.flatMap { removal.attempt(in: $0.id) }.map { (host, number: $0) }
        }
        let last = attempts.max { $0.number < $1.number }
        if let (executor, number) = last, let state = state(of: executor, number, &decision) { return state }
        let busy = scope.hostMachines.first {
            $0.hostName != host.hostName && $0.mayBeDown && !isBlockedByQuorum($0, quorum)
        }
        // A learner has no vote, so etcd can spare it even while another member is down.
        if let busy, !member.isLearner {
            // No event marks the end of the timeout in `isBlockedByQuorum`.
            decision.requeue(after: .seconds(60))
            return .waiting(
                Wait(
                    .waitingForHost,
                    "the etcd member of \(host.hostName) is kept while that of \(busy.hostName) may be down",
                    on: busy.key, since: busy.currentTaskStatus?.since,
                    unblockedBy: "the agent of \(busy.hostName) finishes its task \(busy.task?.type.rawValue ?? "")"))
        }
        guard quorum.survivesRemoval(of: host.hostName) else {
            let message = quorum.lossMessage(of: "removing", host: host.hostName)
            return .waiting(
                Wait(.quorumAtRisk, message, on: host.key, unblockedBy: "the unhealthy members become healthy"))
        }
        // The removal may replace a prepared update task, which the rollout assigns again afterwards.
        let free = others.filter { $0.canTakeUpdateTask && !scope.isAboutToHaltUpdate($0) }
        // If all other hosts are blocked until this removal, the member has to remove itself.
        let mustRemoveItself =
            healthy.contains(host.hostName) && others.allSatisfy { $0.mayBeDown && isBlockedByQuorum($0, quorum) }
        guard let executor = free.first(where: \.isIdle) ?? free.first ?? (mustRemoveItself && host.isIdle ? host : nil)
        else {
            return .waiting(
                Wait(
                    .noEligibleMember,
                    "no other control-plane host is free to remove the etcd member of \(host.hostName)",
                    on: host.key,
                    unblockedBy: "another control-plane host finishes its task"))
        }
        var updated = executor
        let task = HostTask(
            id: removal.id(attempt: (last?.number ?? 0) + 1), type: .removeDatastoreMember, epoch: scope.epoch,
            leaseTransitions: term.transitions,
            parameters: TaskParameters {
                $0.member = member.id
                $0.host = host.hostName
            })
        updated.attempt(task, now: now)
        decision.update(updated, from: executor)
        return .waiting(wait(on: executor))
    }

    /// Whether `busy` has not gone down, and cannot until this member is removed, because etcd would lose its quorum.
    /// Either its agent reports that, or this member is unhealthy and `busy` has made no progress for `validateLimit`.
    private func isBlockedByQuorum(_ busy: HostMachine, _ quorum: DatastoreQuorum) -> Bool {
        let unhealthy = quorum.unhealthyHosts
        guard !unhealthy.contains(busy.hostName), let status = busy.currentTaskStatus else { return false }
        if status.reason == HostTaskStatus.waitingForDatastore { return true }
        guard unhealthy.contains(host.hostName), let since = status.since else { return false }
        return now - since >= scope.validateLimit
    }

    /// Returns the state of an attempt, or `nil` if it has failed and the next one is due.
    private func state(of executor: HostMachine, _ attempt: Int, _ decision: inout Decision) -> State? {
        guard let status = executor.currentTaskStatus, status.phase.isFinal else { return .waiting(wait(on: executor)) }
        if status.phase == .done { return .done }
        guard let backoff = RetriedTask.backoff(of: executor, after: attempt, now: now) else { return nil }
        decision.requeue(after: backoff)
        return .waiting(
            Wait(
                .memberRemovalFailed,
                "\(executor.hostName) could not remove the etcd member of \(host.hostName): \(status.message)",
                on: executor.key, since: status.since,
                unblockedBy: "the removal succeeds; it is retried within \(RetriedTask.longestDelay.goNotation)"))
    }

    /// The wait before the pivot, when no other host has a member.
    private var pivotWait: Wait {
        Wait(
            .waitingForPivot,
            "\(host.hostName) has the only etcd member, and leaves when others have joined at the site", on: host.key,
            unblockedBy:
                "the pivot commits; or, if \(host.hostName) is permanently lost, the cluster is deleted and created "
                + "again")
    }

    private func wait(on executor: HostMachine) -> Wait {
        let status = executor.currentTaskStatus
        // The agent's message explains a stuck task, for example a full disk that keeps it from recording the result.
        let detail = status.flatMap { $0.reason.isEmpty ? nil : ": \($0.message)" } ?? ""
        return Wait(
            .removingDatastoreMember, "\(executor.hostName) is removing the etcd member of \(host.hostName)\(detail)",
            on: executor.key, since: status?.since, unblockedBy: "the agent of \(executor.hostName) finishes its task")
    }
}

extension HostMachine {
    /// Whether the host has passed the gate of a step that may take its etcd member down.
    fileprivate var mayBeDown: Bool {
        guard self.role == .controlPlane, hasBootstrapped, self.task?.target != nil, mayProceed else {
            return false
        }
        return currentTaskStatus?.phase.isFinal != true
    }
}
