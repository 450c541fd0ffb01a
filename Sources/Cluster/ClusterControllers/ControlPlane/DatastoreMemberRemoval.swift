import ControlLoop
import CorbelAPI
import Disruption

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
        let healthy = scope.quorum.healthyHosts + scope.quorum.healthyReserves
        let others = scope.hostMachines.filter { $0.hostName != host.hostName && healthy.contains($0.hostName) }
        let attempts = (others + [host]).compactMap { host in
            host.task.flatMap { removal.attempt(in: $0.id) }.map { (host, number: $0) }
        }
        let last = attempts.max { $0.number < $1.number }
        if let (executor, number) = last, let state = state(of: executor, number, &decision) { return state }
        let budget = scope.controlPlaneBudget(now: now)
        if let wait = budget.verdict(on: .removeMember(isLearner: member.isLearner), of: host.hostName).wait {
            // No event marks the moment from which a task counts as stalled.
            decision.requeue(after: .seconds(60))
            return .waiting(wait)
        }
        // The removal may replace a prepared update task, which the rollout assigns again afterwards.
        let free = others.filter { $0.canTakeUpdateTask && !scope.isAboutToHaltUpdate($0) }
        // If all other hosts are blocked until this removal, the member has to remove itself.
        let mustRemoveItself =
            healthy.contains(host.hostName) && others.allSatisfy { $0.awaitsQuorum && !$0.canTakeUpdateTask }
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
        let detail = status.flatMap { $0.reason == nil ? nil : ": \($0.message)" } ?? ""
        return Wait(
            .removingDatastoreMember, "\(executor.hostName) is removing the etcd member of \(host.hostName)\(detail)",
            on: executor.key, since: status?.since, unblockedBy: "the agent of \(executor.hostName) finishes its task")
    }
}
