import ControlLoop
import CorbelAPI

/// Whether a Machine's Node has been unhealthy for longer than its MachineHealthCheck allows.
///
///     host                                       timeout               counted from
///     is in maintenance, or its site shut down   none
///     waits for its admission                    none
///     is an unresponsive spare, another is free  five minutes          the creation of its Machine
///     is joining                                 the startup timeout   when it could start to join
///     is being updated, or restarts              the startup timeout   when its Node became unhealthy
///     has no pod network yet                     the startup timeout   the same
///     has no task                                the rule's timeout    the same, or the end of its update
///
/// No timeout starts before the end of the host's last maintenance, because the host may need minutes to boot. For the
/// same reason after a site-wide power failure, none starts before `Snapshot.watchedSince`, which is when this leader
/// started or its clock was set.
struct NodeVerdict {
    let machine: Machine
    let hasFailed: Bool
    /// The time until a currently unhealthy Node counts as failed.
    let requeueAfter: Duration?

    init(_ machine: Machine, _ check: MachineHealthCheck, _ scope: ClusterScope, _ now: Timestamp) {
        self.machine = machine
        let view = MachineView(machine, in: scope)
        guard !view.isInMaintenance, scope.edgeCluster?.shutdown == nil else {
            (hasFailed, requeueAfter) = (false, nil)
            return
        }
        let startupTimeout = Duration.seconds(check.nodeStartupTimeoutSeconds)
        // The Machine's condition may lag behind the end of the maintenance.
        let maintenance = machine.condition(.inMaintenance)
        let maintenanceEnd = maintenance?.status == .isTrue ? now : maintenance?.lastTransitionTime
        // Each attempt to join registers the Node again, so its conditions do not show how long the host has failed.
        guard let node = view.node, view.hasBootstrapped || node.isReady else {
            let since =
                view.canStartJoining ? nil : [Self.joinStart(of: view), maintenanceEnd].compactMap(\.self).max()
            let limit = Self.isUnresponsiveSpare(view, in: scope) ? HealthThresholds.unreachableAfter : startupTimeout
            (hasFailed, requeueAfter) = Self.evaluate(
                since: since?.notBefore(scope.snapshot.watchedSince, now: now), limit: limit, now: now)
            return
        }
        // Use the Machine's condition rather than the HostMachine's status, because it records when the update ended.
        let updating = machine.condition(.updating)
        let isUpdating = updating?.status == .isTrue && view.hostMachine?.task?.target != nil
        let isRestarting = view.hostMachine?.disruptions.contains { $0.endsBoot && $0.isActive } == true
        let minimumTimeout =
            isUpdating || isRestarting || !view.hasBootstrapped || node.awaitsNetwork ? startupTimeout : .zero
        let verdicts = check.unhealthyNodeConditions.compactMap { rule -> (Bool, Duration?)? in
            let type = ConditionType(rule.type)
            guard let condition = node.condition(type), condition.status == rule.status else { return nil }
            let limit = max(minimumTimeout, .seconds(rule.timeoutSeconds))
            let start = type == .ready ? view.readinessSince(now: now) : condition.lastTransitionTime
            let since = [start, updating?.lastTransitionTime, maintenanceEnd].compactMap(\.self).max()
            return Self.evaluate(
                since: since?.notBefore(scope.snapshot.watchedSince, now: now), limit: limit, now: now)
        }
        hasFailed = verdicts.contains(where: \.0)
        requeueAfter = verdicts.compactMap(\.1).min()
    }

    /// Whether the host is a spare whose agent has not accepted its HostMachine, while another spare is free.
    private static func isUnresponsiveSpare(_ view: MachineView, in scope: ClusterScope) -> Bool {
        guard view.hostMachine?.isProvisioned != true, let membership = scope.membership(ofPoolWith: view.machine),
            membership.pool.spares.contains(view.host),
            // A server that the site has just switched on may take longer.
            scope.edgeCluster?.bmcs[view.host] == nil
        else { return false }
        return membership.freeSpare(for: view.host, in: scope) != nil
    }

    /// Returns the time from which a host could join: its agent and its bootstrap Secret are ready, and it was
    /// admitted.
    private static func joinStart(of view: MachineView) -> Timestamp? {
        let conditions = [ConditionType.bootstrapConfigReady, .infrastructureReady].map {
            view.machine.condition($0)?.lastTransitionTime
        }
        return ([view.machine.creationTimestamp, view.hostMachine?.admittedAt] + conditions).compactMap(\.self).max()
    }

    private static func evaluate(since: Timestamp?, limit: Duration, now: Timestamp) -> (Bool, Duration?) {
        guard let since else { return (false, nil) }
        let remaining = since.nextCheck(of: limit, now: now)
        return (remaining == nil, remaining)
    }
}
