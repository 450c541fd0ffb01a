import APIMachinery
public import ControlLoop
public import CorbelAPI

/// Marks machines whose node has been unhealthy for too long. The owner of a marked machine replaces it with a spare.
///
/// If more than half of the checked machines look dead, none is marked: this leader is then more likely to be the one
/// that is cut off. A single machine is marked all the same.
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
        guard !scope.isPaused(check), scope.plane == .site else { return .done }
        var decision = Decision()
        let selector = LabelSelector(of: check)
        let targets = scope.machines.filter { selector?.matches($0.labels) == true && !$0.isDeleting }
        let verdicts = targets.map { NodeVerdict($0, check, scope, now) }
        let failed = verdicts.filter(\.hasFailed)
        let isAllowed = failed.count * 2 <= targets.count || targets.count == 1
        for verdict in verdicts { mark(verdict, isAllowed: isAllowed, scope, &decision) }
        for delay in verdicts.compactMap(\.requeueAfter) { decision.requeue(after: delay) }
        if !isAllowed { decision.wait(tooMany(check, failed)) }
        var status = check
        write(verdicts, isAllowed: isAllowed, into: &status, now: now)
        decision.updateStatus(status, from: check)
        return decision.outcome
    }

    private func mark(_ verdict: NodeVerdict, isAllowed: Bool, _ scope: ClusterScope, _ decision: inout Decision) {
        var machine = verdict.machine
        if verdict.hasFailed, isAllowed {
            machine.annotations[Annotation.remediate] = ""
        } else if !verdict.hasFailed, !machine.hostIsDead {
            machine.annotations[Annotation.remediate] = nil
        }
        decision.update(machine, from: verdict.machine)
    }

    private func tooMany(_ check: MachineHealthCheck, _ failed: [NodeVerdict]) -> Wait {
        let names = failed.map(\.machine.hostName).joined(separator: ", ")
        return Wait(
            "TooManyUnhealthy", "more than half of the hosts appear to have failed (\(names)): none is replaced",
            on: check.key,
            unblockedBy: "enough of them come back, or are replaced manually")
    }

    private func write(
        _ verdicts: [NodeVerdict], isAllowed: Bool, into check: inout MachineHealthCheck, now: Timestamp
    ) {
        let failed = verdicts.filter(\.hasFailed).count
        check.json["status", "expectedMachines"] = JSONValue(verdicts.count)
        check.json["status", "currentHealthy"] = JSONValue(verdicts.count - failed)
        check.json["status", "remediationsAllowed"] = JSONValue(isAllowed ? max(0, verdicts.count / 2 - failed) : 0)
        check.json["status", "targets"] = JSONValue(verdicts.map(\.machine.name))
        check.json["status", "observedGeneration"] = JSONValue(check.generation)
        check.set(
            Condition(
                "RemediationAllowed", .init(isAllowed), reason: isAllowed ? "RemediationAllowed" : "TooManyUnhealthy"),
            now: now)
    }
}

/// Whether a machine's node has been unhealthy for longer than its health check allows.
///
///     host                                    judged by               since
///     is in maintenance                       nothing
///     waits for its turn to become a member   nothing
///     is a spare that does not respond,
///     and another host could take its place   five minutes            its Machine was created
///     is joining                              the startup timeout     it had everything that it needs to begin
///     is being updated                        the startup timeout     its node became unhealthy
///     has no network for its pods yet         the startup timeout     the same
///     has nothing to do                       the rule's timeout      the same, or the end of its update
///
/// After a host's maintenance, every time counts from its end: the host may need minutes to boot. The same holds after
/// a power failure of the whole site, so no time begins before the present leader did, or before its clock was set.
struct NodeVerdict {
    let machine: Machine
    let hasFailed: Bool
    /// How long until a node that is unhealthy now will have failed.
    let requeueAfter: Duration?

    init(_ machine: Machine, _ check: MachineHealthCheck, _ scope: ClusterScope, _ now: Timestamp) {
        self.machine = machine
        let view = MachineView(machine, in: scope)
        guard !view.isInMaintenance else {
            (hasFailed, requeueAfter) = (false, nil)
            return
        }
        let start = Duration.seconds(check.spec["checks", "nodeStartupTimeoutSeconds"]?.intValue ?? 1200)
        // The Machine may not show the end yet.
        let maintenance = machine.condition("InMaintenance")
        let release = maintenance?.status == .isTrue ? now : maintenance?.lastTransitionTime
        // Every attempt to join registers the node again.
        guard let node = view.node, view.hasBootstrapped || node.isReady else {
            let since = view.canBegin ? nil : [Self.beginning(of: view), release].compactMap(\.self).max()
            let limit = Self.isSilentSpare(view, in: scope) ? HealthThresholds.unreachableAfter : start
            (hasFailed, requeueAfter) = Self.judge(
                since: since?.orNoticed(at: scope.snapshot.watchedSince, now: now), limit: limit, now: now)
            return
        }
        // The host's status may be ahead of the machine's, whose condition shows when the update ended.
        let updating = machine.condition("Updating")
        let isUpdating = updating?.status == .isTrue && view.hostMachine?.task?.target != nil
        let patience = isUpdating || !view.hasBootstrapped || node.awaitsNetwork ? start : .zero
        let rules = check.spec["checks", "unhealthyNodeConditions"]?.arrayValue ?? []
        let verdicts = rules.compactMap { rule -> (Bool, Duration?)? in
            let type = rule["type"]?.stringValue ?? ""
            let condition = node.condition(type)
            guard let condition, condition.status.rawValue == rule["status"]?.stringValue else { return nil }
            let limit = max(patience, .seconds(rule["timeoutSeconds"]?.intValue ?? 300))
            let begin = type == "Ready" ? view.readinessSince(now: now) : condition.lastTransitionTime
            let since = [begin, updating?.lastTransitionTime, release].compactMap(\.self).max()
            return Self.judge(
                since: since?.orNoticed(at: scope.snapshot.watchedSince, now: now), limit: limit, now: now)
        }
        hasFailed = verdicts.contains(where: \.0)
        requeueAfter = verdicts.compactMap(\.1).min()
    }

    /// Whether the host is a spare that has not accepted its Machine, while another host could.
    private static func isSilentSpare(_ view: MachineView, in scope: ClusterScope) -> Bool {
        guard view.hostMachine?.isProvisioned != true, let membership = scope.membership(ofPoolWith: view.machine),
            membership.pool.spares.contains(view.host)
        else { return false }
        return membership.freeSpare(for: view.host, in: scope) != nil
    }

    /// Returns the time from which a host could join: its agent and its bootstrap Secret are ready, and it was
    /// admitted.
    private static func beginning(of view: MachineView) -> Timestamp? {
        let conditions = ["InfrastructureReady", "BootstrapConfigReady"].map {
            view.machine.condition($0)?.lastTransitionTime
        }
        return ([view.machine.creationTimestamp, view.hostMachine?.admittedAt] + conditions).compactMap(\.self).max()
    }

    private static func judge(since: Timestamp?, limit: Duration, now: Timestamp) -> (Bool, Duration?) {
        guard let since else { return (false, nil) }
        let rest = since.nextCheck(of: limit, now: now)
        return (rest == nil, rest)
    }
}
