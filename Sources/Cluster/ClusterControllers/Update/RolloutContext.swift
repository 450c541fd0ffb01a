import ControlLoop
import CorbelAPI
import Revisions

/// The context that all hosts of an update share.
struct RolloutContext {
    let update: ClusterUpdate
    let scope: ClusterScope
    let target: ClusterRevision
    let term: LeadershipTerm
    let now: Timestamp
    let taskID: String
    /// The system pods that the update waits for. An aborted update waits for none, because only the next update may be
    /// able to repair them.
    let unreadySystemPods: [UnreadySystemPod]

    init(update: ClusterUpdate, scope: ClusterScope, target: ClusterRevision, term: LeadershipTerm, now: Timestamp) {
        self.update = update
        self.scope = scope
        self.target = target
        self.term = term
        self.now = now
        taskID = update.taskID
        unreadySystemPods = update.approval.ignoresSystemPods || update.isAborted ? [] : scope.unreadySystemPods
    }

    var attempt: Int { update.attempt }

    /// Returns what a host runs after the update.
    func targetState(of machine: HostMachine) -> HostState { target.forPool(machine.poolID).hostState }

    /// The wait for the content of the target's layers. Without it, the update could disrupt hosts and never complete.
    var missingContent: Wait? {
        target.layers.compactMap { layer in
            layer.content.flatMap { Wait(forContent: $0, ofLayer: layer.name, in: scope.snapshot) }
        }.first
    }

    /// Returns the wait for a system pod.
    ///
    /// - Parameter consequence: What cannot happen meanwhile.
    func wait(for unready: UnreadySystemPod, so consequence: String) -> Wait {
        Wait(
            .systemPodNotReady, "\(consequence): \(unready.message)", on: unready.pod.key,
            unblockedBy: "the pod becomes ready or is replaced by one that is; or, if only this update can repair it, "
                + "the update is approved with `corbel approve \(update.name) -n \(update.hubNamespace) "
                + "--ignore-system-pods`")
    }

    /// Whether the host runs the update's target, under this revision's name or that of another with the same content.
    func isAtTarget(_ machine: HostMachine) -> Bool {
        guard let running = machine.running else { return false }
        if running.revision == target.name { return true }
        let revision: ClusterRevision? = scope.find(running.revision)
        return revision?.digest == target.digest
    }

    /// The hosts in the approved order, even if etcd's leadership has moved since the plan was made. Hosts that have
    /// joined since then follow the others of their role.
    var hosts: [HostRollout] {
        let planned = Dictionary(
            update.plan.hosts.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
        let leaving = Set(scope.machines.filter(\.isDeleting).map(\.name))
        let machines = scope.hostMachines.filter {
            !$0.isDeleting && $0.hasBootstrapped && !leaving.contains($0.name)
        }
        let witness = scope.controlPlanePool?.witness
        let known = machines.map {
            PlannedHost(
                name: $0.hostName, pool: $0.pool, role: $0.role,
                isDatastoreLeader: $0.datastoreMember?.isLeader ?? false, isWitness: $0.hostName == witness)
        }
        let byName = Dictionary(machines.map { ($0.hostName, $0) }, uniquingKeysWith: { first, _ in first })
        let positions = Dictionary(update.plan.hosts.enumerated().map { ($1.name, $0) }) { first, _ in first }
        func rank(_ host: PlannedHost) -> (Int, Int) { (host.role == .worker ? 1 : 0, positions[host.name] ?? .max) }
        // The sort is stable.
        let ordered = rolloutOrder(known, pools: scope.pools.map(\.name)).sorted { rank($0) < rank($1) }
        return ordered.compactMap { host in
            byName[host.name].map { HostRollout($0, impact: impact(on: $0, planned[host.name]), rollout: self) }
        }
    }

    /// A host that is joining with another revision than the update's target. It appears in `hosts` only once it has
    /// bootstrapped, so the update must not complete before, or the host would stay outdated.
    var joiningHost: HostMachine? {
        scope.hostMachines.first { host in
            guard !host.isDeleting, !host.hasBootstrapped else { return false }
            // A host that is off, queued or in maintenance has no task yet, and will get the revision of that time.
            guard host.role == .controlPlane ? host.hasStartedJoining : host.isProvisioned || host.hasStartedJoining
            else {
                return false
            }
            if host.task == nil, scope.maintenance(of: host) != nil { return false }
            // So will the next attempt of a host that has failed.
            if host.currentTaskStatus?.phase.isFailure == true { return false }
            let machine: Machine? = scope.find(host.name)
            let revision = host.task?.target?.revision ?? machine?.annotation(Annotation.revision)
            return revision.map { $0 != target.name && impact(on: host, from: $0).touchesHosts } ?? false
        }
    }

    /// Returns how much longer the update waits for a joining host before it pauses; `nil` if that time is over.
    func timeToJoin(_ host: HostMachine) -> Duration? {
        let since = host.currentTaskStatus?.since ?? host.admittedAt ?? host.creationTimestamp
        return since?.notBefore(scope.snapshot.watchedSince, now: now)
            .remaining(of: scope.returnTimeout, now: now)
    }

    /// Returns the impact on a host. The plan may be stale: a host that it omits, or that runs another revision by now,
    /// gets `impact(on:from:)`. A host that lacks the target image is repaved, whatever the plan says.
    private func impact(on machine: HostMachine, _ planned: PlanRecord.Host?) -> Impact {
        // Once the host has a task, its running revision changes, so the task's type is the only stable source.
        if let task = machine.task, task.id == taskID { return Impact(of: task.type) }
        let isAsPlanned = planned.map { runs(machine, $0.fromRevision) } ?? false
        let impact = isAsPlanned ? planned?.impact ?? .noOp : impact(on: machine, from: machine.running?.revision)
        return impact.touchesHosts && lacksTargetSystem(machine) ? .repave : impact
    }

    /// Whether a host runs another image than the target's. The revision alone does not show that: after a boot loader
    /// fallback, the host reports the same revision with the previous image.
    func lacksTargetSystem(_ machine: HostMachine) -> Bool {
        machine.running.map { !targetState(of: machine).hasSystem($0.osDigest) } ?? true
    }

    /// Returns the impact on an unplanned host that runs the revision `name`: the plan's highest, or more if the host
    /// needs it. For example, it may have joined with the old revision after an aborted update had changed all others.
    private func impact(on machine: HostMachine, from name: String?) -> Impact {
        // The lowest, since the settings of a single host do not concern the others.
        let common = update.plan.settings.isEmpty ? update.plan.impact : update.plan.hosts.map(\.impact).min() ?? .noOp
        let planned = common.touchesHosts ? common : .noOp
        guard let name, name != target.name, let own: ClusterRevision = scope.find(name) else { return planned }
        let needed = RevisionDiff(from: own, to: target).impact(on: machine.hostName, in: machine.poolID)
        // Where pools differ, the plan for other hosts says nothing about this one.
        return own.pools.isEmpty && target.pools.isEmpty ? max(planned, needed) : needed
    }

    /// Whether the host runs the revision, or one that does not differ from it in anything that affects hosts.
    private func runs(_ machine: HostMachine, _ name: String?) -> Bool {
        guard let name, let running = machine.running?.revision, running != name, running != target.name else {
            return true
        }
        guard let own: ClusterRevision = scope.find(running), let planned: ClusterRevision = scope.find(name) else {
            return true
        }
        if own.digest == planned.digest { return true }
        return !RevisionDiff(from: own, to: planned).impact(on: machine.hostName, in: machine.poolID).touchesHosts
    }

    /// Returns the disruption of a host by this update, whether its request is stored yet or not.
    func disruption(of host: HostRollout) -> HostDisruption {
        let approval = update.approval
        var request = DisruptionRequest(.update, by: update.name, impact: host.impact)
        request.taskID = taskID
        if approval.allowsDowntime { request.waivers.append(.downtime) }
        if approval.ignoresWindows { request.waivers.append(.windows) }
        if approval.ignoresSystemPods || update.isAborted { request.waivers.append(.systemPods) }
        if approval.isRepair { request.waivers.append(.repair) }
        return HostDisruption(request, on: host.machine, in: scope, now: now)
    }

    /// Whether the host goes down without a drain, and whatever the state of its pool.
    func needsRepair(_ host: HostRollout) -> Bool { update.approval.isRepair && disruption(of: host).gates.isRepair }
}
