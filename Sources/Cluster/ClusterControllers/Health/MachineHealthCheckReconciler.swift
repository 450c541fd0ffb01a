import APIMachinery
public import ControlLoop
public import CorbelAPI

/// Marks Machines whose Node has been unhealthy for too long. The Machine's owner then replaces its host with a spare.
///
/// If more than half of the checked Machines look dead, none is marked: it is more likely that this leader is
/// partitioned from them. The Machine of a pool with one host is still marked.
public struct MachineHealthCheckReconciler: Reconciler {
    public let name = "machine-health-check"
    public var primary: GroupKind { MachineHealthCheck.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        let own = [Cluster.groupKind, Machine.groupKind, HostMachine.groupKind, EdgeCluster.groupKind]
            .map { Watching.cluster(of: $0, wakes: MachineHealthCheck.groupKind) }
        return own + [Watching.everything(of: Node.groupKind, wakes: MachineHealthCheck.groupKind)]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard
            let check: MachineHealthCheck = snapshot.get(
                MachineHealthCheck.self, namespace: key.namespace, name: key.name),
            !check.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, of: check)
        guard !scope.isPaused(check), scope.hasWorkloadAPI else { return .done }
        var decision = Decision()
        let selector = LabelSelector(of: check)
        let targets = scope.machines.filter { selector?.matches($0.labels) == true && !$0.isDeleting }
        let verdicts = targets.map { NodeVerdict($0, check, scope, now) }
        let failed = verdicts.filter(\.hasFailed)
        let isAllowed = failed.count * 2 <= targets.count || targets.count == 1
        for verdict in verdicts { mark(verdict, isAllowed: isAllowed, &decision) }
        for delay in verdicts.compactMap(\.requeueAfter) { decision.requeue(after: delay) }
        if !isAllowed { decision.wait(tooManyUnhealthyWait(check, failed)) }
        var status = check
        write(verdicts, isAllowed: isAllowed, into: &status, now: now)
        decision.updateStatus(status, from: check)
        return decision.outcome
    }

    private func mark(_ verdict: NodeVerdict, isAllowed: Bool, _ decision: inout Decision) {
        var machine = verdict.machine
        if verdict.hasFailed, isAllowed {
            machine.annotations[Annotation.remediate] = ""
        } else if !verdict.hasFailed, !machine.hostIsDead {
            machine.annotations[Annotation.remediate] = nil
        }
        decision.update(machine, from: verdict.machine)
    }

    private func tooManyUnhealthyWait(_ check: MachineHealthCheck, _ failed: [NodeVerdict]) -> Wait {
        let names = failed.map(\.machine.hostName).joined(separator: ", ")
        return Wait(
            .tooManyUnhealthy, "more than half of the hosts appear to have failed (\(names)): none is replaced",
            on: check.key,
            unblockedBy: "enough of them come back, or are replaced manually")
    }

    private func write(
        _ verdicts: [NodeVerdict], isAllowed: Bool, into check: inout MachineHealthCheck, now: Timestamp
    ) {
        let failed = verdicts.filter(\.hasFailed).count
        check.expectedMachines = verdicts.count
        check.currentHealthy = verdicts.count - failed
        check.remediationsAllowed = isAllowed ? max(0, verdicts.count / 2 - failed) : 0
        check.targets = verdicts.map(\.machine.name)
        check.observedGeneration = check.generation
        check.set(
            Condition(
                .remediationAllowed, .init(isAllowed), reason: isAllowed ? .remediationAllowed : .tooManyUnhealthy),
            now: now)
    }
}
