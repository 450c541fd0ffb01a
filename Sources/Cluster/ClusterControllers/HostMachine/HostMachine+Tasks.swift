import ControlLoop
public import CorbelAPI

extension ClusterScope {
    /// Returns the wait for a host to finish joining the cluster. Before the pivot, no other host can take over from
    /// the first one.
    func joinWait(of host: HostMachine) -> Wait {
        var wait = host.joinWait
        if awaitsPivot, host.role == .controlPlane, host.currentTaskStatus != nil {
            wait.unblockedBy +=
                "; or, if \(host.hostName) is permanently lost, the cluster is deleted and created again"
        }
        return wait
    }
}

extension HostTaskStatus.Phase {
    /// Whether the task has ended without success.
    public var isFailure: Bool { self == .failed || self == .refused || self == .reverted }
}

extension HostTaskStatus {
    /// The agent's message after a colon, to end a sentence with; empty if there is no message.
    var messageSuffix: String { self.message.isEmpty ? "" : ": \(self.message)" }
}

extension HostTask {
    /// Whether the task moves a member of the cluster to another revision.
    var isUpdate: Bool { self.target != nil && self.type != .bootstrap }
}

extension HostMachine {
    /// The status of the task in the spec, never that of an older task.
    public var currentTaskStatus: HostTaskStatus? { self.task.flatMap(status(of:)) }

    /// Returns the status of `task`, or `nil` if the agent reports on another task.
    func status(of task: HostTask) -> HostTaskStatus? {
        self.taskStatus.flatMap { $0.id == task.id ? $0 : nil }
    }

    /// The wait for the host to finish joining the cluster.
    fileprivate var joinWait: Wait {
        guard let status = currentTaskStatus else {
            return Wait(
                .hostBooting, "\(self.hostName) has not started to join", on: key,
                unblockedBy: "the agent of \(self.hostName) accepts its task")
        }
        return Wait(
            .hostBooting, "\(self.hostName) is joining\(status.messageSuffix)", on: key, since: status.since,
            unblockedBy: "the agent of \(self.hostName) finishes its task")
    }

    /// Whether the host has nothing to do: no task, or one that has ended.
    public var isIdle: Bool {
        guard let task = self.task else { return true }
        return status(of: task)?.phase.isFinal == true
    }

    /// Whether the host may be past its task's gate: the gate is open, or the agent passed it before it was closed
    /// again.
    var mayProceed: Bool { self.task?.gate == .proceed || currentTaskStatus?.phase.isPastGate == true }

    /// Whether the host's task can be replaced safely: it has ended, or waits at the gate.
    var canTakeUpdateTask: Bool {
        guard let task = self.task else { return true }
        let phase = status(of: task)?.phase
        return phase?.isFinal == true || task.gate == .prepare && phase?.isPastGate != true
    }

    /// Whether the agent postpones its task, because the datastore would lose its quorum without this host.
    var awaitsQuorum: Bool { currentTaskStatus?.reason == .waitingForDatastore }

    /// Whether the host reports a running Kubernetes version.
    public var hasBootstrapped: Bool { self.running?.kubernetesVersion.isEmpty == false }

    /// Whether the host has finished joining. `hasBootstrapped` is not enough: a joining host reports its target as
    /// running as soon as it has rebooted into the new slot.
    public var hasJoined: Bool {
        guard hasBootstrapped else { return false }
        guard let task = self.task else { return !reportsBootstrapInProgress }
        return task.type != .bootstrap || status(of: task)?.phase.isFinal == true
    }

    /// Whether the agent reports an unfinished Bootstrap task, which `spec.task` may lack if the host is an orphan.
    private var reportsBootstrapInProgress: Bool {
        guard let status = self.taskStatus else { return false }
        return status.type == .bootstrap && !status.phase.isFinal
    }

    /// Whether the host has finished its reset.
    var isReset: Bool { self.task?.type == .reset && currentTaskStatus?.phase == .done }

    /// Whether `ControlPlanePlan` has allowed this control-plane host to join.
    var isAdmitted: Bool { annotation(Annotation.admitted) != nil }
    var admittedAt: Timestamp? { annotation(Annotation.admitted).flatMap(Timestamp.init(rfc3339:)) }

    /// Whether the host may have started to join, or is a member.
    var hasStartedJoining: Bool { isAdmitted || self.task != nil || hasBootstrapped }

    var pool: String { label(WellKnown.poolName) ?? "" }
    var poolID: PoolID { PoolID(pool, role: self.role) }
}
