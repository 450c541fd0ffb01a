public import ControlLoop
public import CorbelAPI
import Revisions

/// Tells a host to become a member, and to leave. Updates handle everything in between.
///
///     spec.task     situation                                             next
///     none          provisioned, bootstrap Secret named by the Machine,   Bootstrap
///                   and for the control plane: admitted
///     Bootstrap     failed, backoff over or a retry requested             Bootstrap, with a new ID
///     none          serves an earlier cluster                             Reset
///     Reset         done, not being deleted                               none
///     any           being deleted, host alive                             Reset
///     Reset         done                                                  the finalizer is removed
///     any           being deleted, host never began                       the finalizer is removed
///     any           being deleted, host dead, or its API server goes too  it is handed back, the finalizer removed
///
/// A host in maintenance is not told to join.
public struct HostMachineReconciler: Reconciler {
    public let name = "host-machine"
    public var primary: GroupKind { HostMachine.groupKind }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let heads = [Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind].map {
            Watching.cluster(of: $0, wakes: HostMachine.groupKind)
        }
        return heads + [Watching.namesake(of: Machine.groupKind, .intent, wakes: HostMachine.groupKind)]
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
        } else if servesFormerCluster(host, scope) {
            dismiss(host, scope, &decision, now)
        }
        return decision.outcome
    }

    /// Whether a host serves an earlier cluster, although nothing has told it to join this one. It may have joined that
    /// after the backup from which the hub was restored, and its site was lost, so that nobody has reset it. Before
    /// the pivot, the same holds for a first host that runs a revision which only the lost hub had.
    private func servesFormerCluster(_ host: HostMachine, _ scope: ClusterScope) -> Bool {
        if scope.plane == .hub, host.hasJoined, !scope.knowsRevision(of: host) { return true }
        guard host.hasJoined, host.task == nil, host.annotation(Annotation.retriedTaskSince) == nil else {
            return false
        }
        // The first host of this cluster may have begun after the backup too.
        guard scope.plane == .site else { return EtcdMember(of: host)?.isHealthy != true }
        // A user may have deleted the node of a host that serves this cluster.
        let machine: Machine? = scope.find(host.name)
        return machine?.nodeName == nil && scope.node(ofHost: host.hostName) == nil
    }

    private func dismiss(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision, _ now: Timestamp) {
        // Its API server or its node may be about to come up.
        if let rest = host.creationTimestamp?.rest(of: HealthThresholds.unreachableAfter, now: now) {
            return decision.requeue(after: rest)
        }
        var reset = resetTask(for: host, scope)
        // The host compares this with what it has seen of the earlier cluster, which may have had a later epoch.
        if let seen = host.json["status", "epoch"]?.intValue, seen > reset.epoch, seen <= Int32.max {
            (reset.epoch, reset.leaseTransitions) = (seen, host.json["status", "leaseTransitions"]?.intValue ?? 0)
        }
        var told = host
        told.task = reset
        decision.update(told, from: host)
    }

    /// Lets a host that has served an earlier cluster join this one, once it is reset.
    private func awaitReset(_ host: HostMachine, _ decision: inout Decision) {
        guard host.isReset else {
            return decision.wait(
                Wait(
                    "HostResetting",
                    "the host \(host.hostName) is being reset, because it has served an earlier cluster", on: host.key,
                    unblockedBy: "the agent of \(host.hostName) finishes its task"))
        }
        var free = host
        free.task = nil
        decision.update(free, from: host)
    }

    private func resetTask(for host: HostMachine, _ scope: ClusterScope) -> HostTask {
        HostTask(id: "reset-\(host.uid)", type: .reset, epoch: scope.epoch, leaseTransitions: term.transitions)
    }

    private func bootstrap(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision, _ now: Timestamp) {
        let machine: Machine? = scope.find(host.name)
        let attempt = BootstrapAttempt(of: host, now: now)
        if !attempt.isUnderWay, let wait = scope.maintenance(of: host) { return decision.wait(wait) }
        if let wait = obstacle(to: host, machine) { return decision.wait(wait) }
        // Not the Machine's revision: the cluster may have run that one long ago.
        guard let machine, let revision = revision(for: host, scope) else {
            return decision.wait(
                Wait(
                    "RevisionMissing", "the revision that \(host.hostName) needs is not in this plane", on: host.key,
                    unblockedBy: "the ClusterRevision arrives"))
        }
        if let delay = attempt.delay {
            decision.requeue(after: delay)
            return decision.wait(failure(of: host, attempt, scope))
        }
        if attempt.isUnderWay { return decision.wait(scope.joinWait(of: host)) }
        let id = "bootstrap-\(revision.name)-\(attempt.number)"
        var parameters = ["mode": machine.bootstrapMode.rawValue, "secret": machine.dataSecretName ?? ""]
        // Only an attempt that a user requests may use an image that has failed here.
        if attempt.isRequested { parameters["retryFailedImage"] = "true" }
        // This may no longer be the machine that initialised the cluster; only its disk can tell.
        if machine.bootstrapMode == .initialize, scope.plane == .site { parameters["clusterHasBegun"] = "true" }
        var told = host
        told.desired = revision.hostState
        let task = HostTask(
            id: id, type: .bootstrap, target: revision.hostState, epoch: scope.epoch,
            leaseTransitions: term.transitions, parameters: parameters)
        told.attempt(task, now: now)
        decision.update(told, from: host)
        decision.wait(scope.joinWait(of: host))
    }

    /// Returns the revision that the cluster runs as a whole. A halted or aborted update may have left the control
    /// plane ahead of it. Because etcd admits no member that is older than all others, a host that joins then starts
    /// with what they run.
    private func present(for host: HostMachine, _ scope: ClusterScope) -> ClusterRevision? {
        guard host.role == .controlPlane, let whole = scope.revision,
            let version = SemanticVersion(whole.kubernetesVersion)
        else { return scope.revision }
        let members = controlPlaneMembers(of: scope)
        let ahead = members.compactMap { member -> ClusterRevision? in
            guard let running = member.running, let own = SemanticVersion(running.kubernetesVersion), own > version
            else { return nil }
            return scope.find(running.revision)
        }
        return ahead.count == members.count ? ahead.min { $0.precedes($1) } ?? whole : whole
    }

    private func controlPlaneMembers(of scope: ClusterScope) -> [HostMachine] {
        scope.machines.filter { $0.isControlPlane && !$0.isDeleting }
            .compactMap(scope.hostMachine(of:)).filter(\.hasBootstrapped)
    }

    /// Returns the revision that a host starts with: what the cluster runs or, if that image has failed on the host
    /// before, the target of an approved update, which may be waiting for this host.
    private func revision(for host: HostMachine, _ scope: ClusterScope) -> ClusterRevision? {
        let present = present(for: host, scope)
        guard let current = present, host.failedImages.contains(current.hostState.osDigest),
            let update = scope.activeUpdate, update.isApproved,
            let next: ClusterRevision = scope.find(update.toRevision),
            !host.failedImages.contains(next.hostState.osDigest),
            next.kubernetesVersion == current.kubernetesVersion || hasReached(next.kubernetesVersion, host, scope)
        else { return present }
        return next
    }

    /// Whether a host may join with a Kubernetes version that only some hosts run. kubeadm lets none join with a newer
    /// one than it has upgraded the control plane to, and a worker must not be newer than any API server.
    private func hasReached(_ version: String, _ host: HostMachine, _ scope: ClusterScope) -> Bool {
        host.role == .controlPlane
            && controlPlaneMembers(of: scope).contains { $0.running?.kubernetesVersion == version }
    }

    private func obstacle(to host: HostMachine, _ machine: Machine?) -> Wait? {
        if !host.isProvisioned {
            return Wait(
                "HostNotReady", "the agent of \(host.hostName) has not accepted its HostMachine", on: host.key,
                unblockedBy: "the agent of \(host.hostName) reaches this plane's API server")
        }
        if host.role == .controlPlane, !host.hasBegun {
            return Wait(
                "WaitingForTurn",
                "control-plane hosts join the cluster one at a time, and it is not yet the turn of "
                    + host.hostName, on: host.key,
                unblockedBy: "the other members of the control plane are healthy, and no update is in progress")
        }
        guard machine?.dataSecretName == nil else { return nil }
        return Wait(
            "WaitingForBootstrapData", "the bootstrap Secret of \(host.hostName) does not exist yet", on: machine?.key,
            unblockedBy: "the HostConfig \(host.name) reports its Secret")
    }

    private func failure(of host: HostMachine, _ attempt: BootstrapAttempt, _ scope: ClusterScope) -> Wait {
        let status = host.currentTaskStatus
        let otherSystem =
            status?.reason == "ImageFailedHere"
            ? "; or an update to another operating system is approved, with the Kubernetes version of the cluster" : ""
        return Wait(
            "BootstrapFailed",
            "the host \(host.hostName) failed to join the cluster in attempt \(attempt.number): "
                + "\(status?.message ?? "")",
            on: host.key, since: status?.since,
            unblockedBy:
                "the host joins the cluster; it retries within \(RetriedTask.longestDelayInMinutes) minutes, or at "
                + "once, even with an image that has failed on it, when the HostMachine's annotation "
                + "\(Annotation.retry) is set to \(attempt.number + 1)\(whereabouts(scope))"
                + otherSystem)
    }

    /// Returns where to find the cluster's Machines: the message is read at the hub, which has none of them.
    private func whereabouts(_ scope: ClusterScope) -> String {
        scope.plane == .site ? " at the site (`corbel kubeconfig \(scope.name) -n \(scope.namespace)`)" : ""
    }

    /// Whether this plane's API server disappears with the host, so that nothing here would learn of its reset.
    private func takesDownSite(_ host: HostMachine, _ scope: ClusterScope) -> Bool {
        host.role == .controlPlane && scope.plane == .site && scope.cluster?.isDeleting == true
    }

    /// Releases a host that has not been reset, once the EdgeCluster lists it as handed back.
    private func handBack(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision) {
        guard let edgeCluster = scope.edgeCluster, !edgeCluster.awaitsReset(host.hostName) else {
            return decision.removeFinalizer(HostMachine.finalizer, from: host)
        }
        guard !edgeCluster.handedBack.contains(host.hostName), !edgeCluster.takenBack.contains(host.hostName) else {
            return decision.wait(
                Wait(
                    "HostReturning", "the host \(host.hostName) is still being handed back from an earlier removal",
                    on: host.key, since: host.deletionTimestamp, unblockedBy: "the link to the hub is up"))
        }
        var status = edgeCluster
        status.handedBack.append(host.hostName)
        decision.updateStatus(status, from: edgeCluster)
    }

    private func reset(_ host: HostMachine, _ scope: ClusterScope, _ decision: inout Decision) {
        guard host.finalizers.contains(HostMachine.finalizer) else { return }
        let machine: Machine? = scope.find(host.name)
        let hasBegun = host.task != nil || host.hasBootstrapped
        guard hasBegun else { return decision.removeFinalizer(HostMachine.finalizer, from: host) }
        if let machine, host.isReset || machine.hostIsDead && scope.quorum.survivesRemoval(of: host.hostName),
            scope.remainingMember(of: machine, hostIsDead: machine.hostIsDead) != nil
        {
            // The removal needs this object. Its end may not wake this reconciler.
            decision.requeue(after: .seconds(10))
            return decision.wait(
                Wait(
                    "RemovingEtcdMember", "etcd still has the member of \(host.hostName)", on: machine.key,
                    since: host.deletionTimestamp, unblockedBy: "another control-plane host removes the member"))
        }
        if host.isReset { return decision.removeFinalizer(HostMachine.finalizer, from: host) }
        if machine?.hostIsDead == true || takesDownSite(host, scope) { return handBack(host, scope, &decision) }
        if host.task?.type != .reset {
            var told = host
            told.task = resetTask(for: host, scope)
            decision.update(told, from: host)
        }
        decision.wait(
            Wait(
                "HostResetting", "the host \(host.hostName) is being reset", on: host.key,
                since: host.deletionTimestamp,
                unblockedBy:
                    "the agent of \(host.hostName) finishes its task, or its Machine gets the annotation "
                    + "\(Annotation.hostIsDead)\(whereabouts(scope))"))
    }
}
