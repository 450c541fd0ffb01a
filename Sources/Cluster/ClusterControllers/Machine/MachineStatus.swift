import ControlLoop
import CorbelAPI
import Revisions

/// The part of a Machine's status that reflects its host and its node.
struct MachineStatus {
    private let view: MachineView
    private let scope: ClusterScope
    private let now: Timestamp
    private let task: HostTask?
    private let taskStatus: HostTaskStatus?

    init(_ view: MachineView, _ scope: ClusterScope, _ now: Timestamp) {
        self.view = view
        self.scope = scope
        self.now = now
        task = view.hostMachine?.task
        taskStatus = view.hostMachine?.currentTaskStatus
    }

    func write(into machine: inout Machine) {
        let host = view.hostMachine
        machine.infrastructureProvisioned = host?.isProvisioned == true
        machine.bootstrapDataSecretCreated = machine.dataSecretName != nil
        if machine.isControlPlane, let certificates = host?.certificates {
            machine.certificatesExpiryDate = certificates.expires
        }
        machine.addresses = host?.addresses ?? []
        // Only the site's API server has Nodes; at the hub the reference stays empty.
        if let node = view.node, view.hasBootstrapped {
            machine.nodeName = node.name
            machine.nodeInfo = node.nodeInfo
        }
        machine.observedGeneration = machine.generation
        writeConditions(into: &machine)
        let phase = phase(of: machine)
        if phase != machine.phase || machine.lastUpdated == nil {
            machine.phase = phase
            machine.lastUpdated = now
        }
    }

    private func phase(of machine: Machine) -> Machine.Phase {
        if hasFailed { return .failed }
        if isUpdating { return .updating }
        if machine.nodeName != nil { return scope.isUnreachable(view.host) ? .unknown : .running }
        if view.hostMachine?.isProvisioned == true, machine.dataSecretName != nil { return .provisioned }
        return machine.dataSecretName != nil ? .provisioning : .pending
    }

    private var hasFailed: Bool {
        task?.type == .bootstrap && (taskStatus?.phase == .failed || taskStatus?.phase == .refused)
    }

    private var isUpdating: Bool {
        guard let host = view.hostMachine, let task, taskStatus?.phase.isFinal != true else { return false }
        return host.hasBootstrapped && host.mayProceed && task.type != .reset
    }

    private func writeConditions(into machine: inout Machine) {
        set(.bootstrapConfigReady, machine.dataSecretName != nil, .ready, .notReady, in: &machine)
        set(.infrastructureReady, view.hostMachine?.isProvisioned == true, .ready, .notReady, in: &machine)
        machine.set(view.nodeCondition, now: now)
        set(.upToDate, isUpToDate, .upToDate, .notUpToDate, in: &machine)
        set(.updating, isUpdating, .updating, .notUpdating, in: &machine)
        // The condition stays after a maintenance, because `NodeVerdict` needs the time of its end.
        if view.isInMaintenance || machine.condition(.inMaintenance) != nil {
            set(.inMaintenance, view.isInMaintenance, .requested, .ended, in: &machine)
        }
        let blocker = view.blocker
        let reason = blocker.map { ConditionReason(named: $0.reason) }
        let (status, message) = (Condition.Status(blocker == nil), blocker?.message ?? "")
        machine.set(Condition(.ready, status, reason: reason ?? .ready, message: message), now: now)
        machine.set(Condition(.available, status, reason: reason ?? .available, message: message), now: now)
    }

    private var isUpToDate: Bool {
        let pool = view.hostMachine?.poolID
        guard let running = view.hostMachine?.running, let wanted = scope.revision?.forPool(pool) else { return false }
        // After a boot loader fallback, the host reports the same revision with the previous image.
        if !wanted.hostState.hasSystem(running.osDigest) { return false }
        if running.revision == wanted.name { return true }
        guard let revision: ClusterRevision = scope.find(running.revision) else { return false }
        // A change that affects only workloads leaves the host up to date.
        return revision.digest == wanted.digest
            || !RevisionDiff(from: revision.forPool(pool), to: wanted).changes.contains { $0.impact.touchesHosts }
    }

    private func set(
        _ type: ConditionType, _ isTrue: Bool, _ trueReason: ConditionReason, _ falseReason: ConditionReason,
        in machine: inout Machine
    ) {
        machine.set(Condition(type, .init(isTrue), reason: isTrue ? trueReason : falseReason), now: now)
    }
}
