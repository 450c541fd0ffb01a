public import ControlLoop
public import CorbelAPI
import Disruption
import Revisions

/// Assigns a host's Bootstrap and Reset tasks. Updates assign the tasks in between.
///
///     spec.task     situation                                               next
///     none          provisioned, the Machine names a bootstrap Secret,      Bootstrap
///                   and a control-plane host is admitted
///     Bootstrap     failed, and the backoff is over or a retry requested    Bootstrap, with a new ID
///     none          the host is an orphan of an earlier cluster             Reset
///     Reset         done, not being deleted                                 none
///     any           being deleted, host alive                               Reset
///     Reset         done, being deleted                                     remove the finalizer
///     any           being deleted, host never started to join               remove the finalizer
///     any           being deleted, host dead or it runs this API server     add to `pendingReset`, then the same
///
/// A host in maintenance gets no Bootstrap task.
public struct HostMachineReconciler: Reconciler {
    public let name = "host-machine"
    public var primary: GroupKind { HostMachine.groupKind }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let clusterKinds = [Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind].map {
            Watching.cluster(of: $0, wakes: HostMachine.groupKind)
        }
        return clusterKinds + [Watching.sameName(of: Machine.groupKind, .spec, wakes: HostMachine.groupKind)]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let host: HostMachine = snapshot.get(HostMachine.self, namespace: key.namespace, name: key.name) else {
            return .done
        }
        let scope = ClusterScope(snapshot, of: host)
        guard !scope.isPaused(host) else { return .done }
        var decision = Decision()
        if host.isDeleting {
            reset(host, scope, &decision)
        } else if host.task?.type == .reset {
            awaitReset(host, &decision)
        } else if !host.hasBootstrapped {
            bootstrap(host, scope, &decision, now)
        } else if scope.isOrphan(host) {
            resetOrphan(host, scope, &decision, now)
        }
        return decision.outcome
    }

    private func resetOrphan(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision, _ now: Timestamp) {
        // Give the host time to report a healthy etcd member or to register a Node, which would show that it is no
        // orphan.
        if let delay = host.creationTimestamp?.remaining(of: HealthThresholds.unreachableAfter, now: now) {
            return decision.requeue(after: delay)
        }
        var reset = resetTask(for: host, scope)
        // The agent refuses tasks older than the highest epoch it has seen, and the earlier cluster's may be higher.
        if let seen = host.epoch, seen > reset.epoch, seen <= Int32.max {
            (reset.epoch, reset.leaseTransitions) = (seen, host.leaseTransitions)
        }
        var updated = host
        updated.task = reset
        decision.update(updated, from: host)
    }

    /// Clears an orphan's finished Reset task, so that the host can join this cluster.
    private func awaitReset(_ host: HostMachine, _ decision: inout Decision) {
        guard host.isReset else {
            return decision.wait(
                Wait(
                    .hostResetting,
                    "\(host.hostName) is being reset, because it belonged to an earlier cluster", on: host.key,
                    unblockedBy: "the agent of \(host.hostName) finishes its task"))
        }
        var updated = host
        updated.task = nil
        decision.update(updated, from: host)
    }

    private func resetTask(for host: HostMachine, _ scope: ClusterScope) -> HostTask {
        HostTask(id: "reset-\(host.uid)", type: .reset, epoch: scope.epoch, leaseTransitions: term.transitions)
    }

    private func bootstrap(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision, _ now: Timestamp) {
        let machine: Machine? = scope.find(host.name)
        let attempt = BootstrapAttempt(of: host, now: now)
        if !attempt.isInProgress, let wait = scope.maintenance(of: host) { return decision.wait(wait) }
        if let wait = blocker(to: host, machine) { return decision.wait(wait) }
        // The Machine's revision annotation may be outdated: the host may have been off since the Machine was created.
        guard let machine, let revision = revision(for: host, scope) else {
            return decision.wait(
                Wait(
                    .revisionMissing, "the revision that \(host.hostName) needs is missing", on: host.key,
                    unblockedBy: "the ClusterRevision arrives"))
        }
        if let delay = attempt.delay {
            decision.requeue(after: delay)
            return decision.wait(failure(of: host, attempt, scope))
        }
        if attempt.isInProgress { return decision.wait(scope.joinWait(of: host)) }
        let id = "bootstrap-\(revision.name)-\(attempt.number)"
        var parameters = TaskParameters()
        parameters.mode = machine.bootstrapMode
        parameters.secret = machine.dataSecretName
        // Only an attempt that a user requests may use an image that has failed here.
        if attempt.isRequested { parameters.retriesFailedImage = true }
        // After the pivot, an Init task must not create a second cluster on a host that has lost its disk.
        if machine.bootstrapMode == .initialize, !scope.awaitsPivot { parameters.isClusterInitialized = true }
        if machine.bootstrapMode == .initialize, let point = scope.edgeCluster?.pendingRestore {
            parameters.restore = point.id
        }
        var updated = host
        updated.desired = revision.hostState
        let task = HostTask(
            id: id, type: .bootstrap, target: revision.hostState, epoch: scope.epoch,
            leaseTransitions: term.transitions, validateTimeout: scope.updatePolicy.validateTimeout,
            validateLimit: scope.validateLimit, parameters: parameters)
        updated.attempt(task, now: now)
        decision.update(updated, from: host)
        decision.wait(scope.joinWait(of: host))
    }

    /// Returns the cluster's revision, unless a halted or aborted update has left all control-plane members on a newer
    /// Kubernetes version. A control-plane host then gets their revision, because etcd refuses a member that is older
    /// than all others.
    private func runningRevision(for host: HostMachine, _ scope: ClusterScope) -> ClusterRevision? {
        guard host.role == .controlPlane, let current = scope.revision,
            let version = SemanticVersion(current.kubernetesVersion)
        else { return scope.revision }
        let members = controlPlaneMembers(of: scope)
        let ahead = members.compactMap { member -> ClusterRevision? in
            guard let running = member.running, let own = SemanticVersion(running.kubernetesVersion), own > version
            else { return nil }
            return scope.find(running.revision)
        }
        return ahead.count == members.count ? ahead.min { $0.precedes($1) } ?? current : current
    }

    private func controlPlaneMembers(of scope: ClusterScope) -> [HostMachine] {
        scope.machines.filter { $0.isControlPlane && !$0.isDeleting }
            .compactMap(scope.hostMachine(of:)).filter(\.hasBootstrapped)
    }

    /// Returns the revision that a host joins with: `runningRevision` or, if that image has failed on the host before,
    /// the target of an approved update, which may be waiting for this host.
    private func revision(for host: HostMachine, _ scope: ClusterScope) -> ClusterRevision? {
        let running = runningRevision(for: host, scope)?.forPool(host.poolID)
        guard let current = running, host.failedImages.contains(where: current.hostState.hasSystem),
            let update = scope.activeUpdate, update.isApproved,
            let next = (scope.find(update.toRevision) as ClusterRevision?)?.forPool(host.poolID),
            !host.failedImages.contains(where: next.hostState.hasSystem),
            next.kubernetesVersion == current.kubernetesVersion || canJoin(with: next.kubernetesVersion, host, scope)
        else { return running }
        return next
    }

    /// Whether `host` may join with a Kubernetes version that only some hosts run. kubeadm refuses a version newer than
    /// the control plane's, and a worker must not be newer than any API server.
    private func canJoin(with version: String, _ host: HostMachine, _ scope: ClusterScope) -> Bool {
        host.role == .controlPlane
            && controlPlaneMembers(of: scope).contains { $0.running?.kubernetesVersion == version }
    }

    private func blocker(to host: HostMachine, _ machine: Machine?) -> Wait? {
        if !host.isProvisioned {
            return Wait(
                .hostNotReady, "the agent of \(host.hostName) has not accepted its HostMachine", on: host.key,
                unblockedBy: "the agent of \(host.hostName) connects to the API server")
        }
        if host.role == .controlPlane, !host.hasStartedJoining {
            return Wait(
                .joinQueued,
                "\(host.hostName) is queued: control-plane hosts join one at a time", on: host.key,
                unblockedBy: "the other members of the control plane are healthy, and no update is in progress")
        }
        guard machine?.dataSecretName == nil else { return nil }
        return Wait(
            .waitingForBootstrapData, "the bootstrap Secret of \(host.hostName) does not exist yet", on: machine?.key,
            unblockedBy: "the HostConfig \(host.name) reports its Secret")
    }

    private func failure(of host: HostMachine, _ attempt: BootstrapAttempt, _ scope: ClusterScope) -> Wait {
        let status = host.currentTaskStatus
        let otherSystem =
            status?.reason == .imageFailedBefore
            ? "; or an update to another operating system is approved, with the Kubernetes version of the cluster" : ""
        return Wait(
            .bootstrapFailed,
            "\(host.hostName) failed to join the cluster in attempt \(attempt.number)\(status?.messageSuffix ?? "")",
            on: host.key, since: status?.since,
            unblockedBy:
                "the host joins the cluster; it retries within \(RetriedTask.longestDelay.goNotation), or at "
                + "once, even with an image that has failed on it, when the HostMachine's annotation "
                + "\(Annotation.retry) is set to \(attempt.number + 1)\(locationHint(scope))"
                + otherSystem)
    }

    /// Returns where to find the cluster's Machines. Users read the message at the hub, which has none after the pivot.
    private func locationHint(_ scope: ClusterScope) -> String {
        guard scope.isSelfHosted else { return "" }
        return " in the site's namespace \(scope.namespace) "
            + "(`corbel cluster kubeconfig \(scope.name) -n \(scope.hubNamespace)`)"
    }

    /// Whether resetting the host stops this API server, so that the end of the reset could not be observed here.
    private func resetStopsAPIServer(_ host: HostMachine, _ scope: ClusterScope) -> Bool {
        host.role == .controlPlane && scope.isSelfHosted && scope.cluster?.isDeleting == true
    }

    /// Adds the host to `pendingReset`, so that the hub resets it, and then removes the finalizer.
    private func deferResetToHub(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision) {
        guard let edgeCluster = scope.edgeCluster, !edgeCluster.awaitsReset(host.hostName) else {
            return decision.removeFinalizer(HostMachine.finalizer, from: host)
        }
        guard !edgeCluster.pendingReset.contains(host.hostName), !edgeCluster.resetCompleted.contains(host.hostName)
        else {
            return decision.wait(
                Wait(
                    .hostPendingReset, "the hub has not acknowledged an earlier reset of \(host.hostName)",
                    on: host.key, since: host.deletionTimestamp, unblockedBy: "the site is connected to the hub"))
        }
        var status = edgeCluster
        status.pendingReset.append(host.hostName)
        decision.updateStatus(status, from: edgeCluster)
    }

    private func reset(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision) {
        guard host.finalizers.contains(HostMachine.finalizer) else { return }
        let machine: Machine? = scope.find(host.name)
        let hasStartedJoining = host.task != nil || host.hasBootstrapped
        guard hasStartedJoining else { return decision.removeFinalizer(HostMachine.finalizer, from: host) }
        if let machine, host.isReset || machine.hostIsDead && scope.quorum.survivesRemoval(of: host.hostName),
            scope.remainingMember(of: machine, hostIsDead: machine.hostIsDead) != nil
        {
            // `DatastoreMemberRemoval` needs this HostMachine, and its completion may not wake this reconciler.
            decision.requeue(after: .seconds(10))
            return decision.wait(
                Wait(
                    .removingDatastoreMember, "etcd still has the member of \(host.hostName)", on: machine.key,
                    since: host.deletionTimestamp, unblockedBy: "another control-plane host removes the member"))
        }
        if host.isReset { return decision.removeFinalizer(HostMachine.finalizer, from: host) }
        if machine?.hostIsDead == true || resetStopsAPIServer(host, scope) {
            // An instance is deleted with its disk.
            if machine?.instanceState != nil { return decision.removeFinalizer(HostMachine.finalizer, from: host) }
            return deferResetToHub(host, scope, &decision)
        }
        if host.task?.type != .reset {
            var updated = host
            updated.task = resetTask(for: host, scope)
            decision.update(updated, from: host)
        }
        decision.wait(
            Wait(
                .hostResetting, "\(host.hostName) is being reset", on: host.key,
                since: host.deletionTimestamp,
                unblockedBy:
                    "the agent of \(host.hostName) finishes its task, or its Machine gets the annotation "
                    + "\(Annotation.hostIsDead)\(locationHint(scope))"))
    }
}
