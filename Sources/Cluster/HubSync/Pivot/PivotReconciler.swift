public import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// The hub's side of the pivot.
///
///     step               event                                   next        writes
///     -                  the first host has joined, with layers  -           `Cluster.spec.paused`
///     -, Aborted         the Cluster has acknowledged the pause  Sealed      epoch N+1, digest
///     Sealed, Imported   a sealed object has changed             Sealed      the new digest, which voids reports
///     Sealed             the host reports the digest             Imported
///     Imported           -                                       Committed   `owner` and `epoch`, in one write
///     Committed          the site reports the release            Released
///     Released           the hub has copies                      Released    finalizers, then deletions, owners last
///     Released           the hub has no copies                   Deleted
///     Sealed, Imported   a user aborts, or deletes the cluster   Aborted     then the Cluster is unpaused
///     Committed or later a user force-detaches the site          Aborted     deletions, then ``ForceDetach``
///
/// Decides from the current state alone, so the same table applies after a crash at any point.
public struct PivotReconciler: Reconciler {
    public let name = "pivot"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate {
        let fields = EdgeCluster.fields
        let paths = [fields.currentRevision.path, fields.epoch.path, fields.pivot.path, fields.owner.path]
        return .spec { cluster in paths.map { cluster.json[path: $0] } }
    }

    public init() {}

    /// The digest of the bundle covers everything in it, including status fields that no other reconciler reads, and
    /// Secrets that do not have the cluster's label because they belong to users.
    public var watches: [WatchedKind] {
        let labelled = (PivotBundle.movedKinds + [ClusterRevision.groupKind]).map {
            Watching.cluster(of: $0, .any, wakes: EdgeCluster.groupKind)
        }
        let named = WatchedKind(Secret.groupKind) { secret, snapshot in
            snapshot.list(EdgeCluster.self, namespace: secret.namespace, with: .copiedSecret, secret.name).map(\.key)
        }
        return labelled + [named]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let edgeCluster: EdgeCluster = snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name),
            edgeCluster.hubMayAct
        else { return .done }
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        var decision = Decision()
        let status = PivotStatus(of: edgeCluster)
        if let detach = ForceDetach(of: edgeCluster, scope) {
            let copies = hubCopies(of: edgeCluster, in: snapshot)
            if copies.isEmpty { detach.run(&decision, now: now) } else { delete(copies, &decision) }
        } else if let status {
            advance(edgeCluster, status, scope, &decision, now)
        } else {
            start(edgeCluster, nil, scope, &decision, now)
        }
        return decision.outcome
    }

    private func advance(
        _ edgeCluster: EdgeCluster, _ status: PivotStatus, _ scope: ClusterScope, _ decision: inout Decision,
        _ now: Timestamp
    ) {
        switch status.step {
        case .aborted where status.since == nil:
            guard edgeCluster.pendingRestore == nil || removeEarlierObjects(of: edgeCluster, scope, &decision) else {
                return
            }
            // A restore or a force-detach has aborted the pivot. From now on, hosts find their HostMachines at the hub.
            var resumed = edgeCluster
            resumed.epoch = max(edgeCluster.epoch, status.epoch)
            resumed.pivot = status.moved(to: .aborted, now: now)
            decision.updateStatus(resumed, from: edgeCluster)
        case .aborted: start(edgeCluster, status, scope, &decision, now)
        case .sealed, .imported: proceed(edgeCluster, status, scope.snapshot, &decision, now)
        case .committed:
            // A site whose cluster has been deleted can no longer report the release.
            let hasEnded = edgeCluster.isDeleting && edgeCluster.members.isEmpty
            guard status.isReleasedAtSite || hasEnded else { return decision.wait(status.releaseWait(on: edgeCluster)) }
            write(status.moved(to: .released, now: now), to: edgeCluster, &decision)
        case .released:
            let copies = hubCopies(of: edgeCluster, in: scope.snapshot)
            guard copies.isEmpty else { return delete(copies, &decision) }
            write(status.moved(to: .deleted, now: now), to: edgeCluster, &decision)
        case .deleted: break
        }
    }

    /// Deletes the objects of the cluster that a snapshot replaces, which the hub may have been provisioning. Returns
    /// whether they are gone.
    private func removeEarlierObjects(
        of edgeCluster: EdgeCluster, _ scope: ClusterScope, _ decision: inout Decision
    ) -> Bool {
        let objects = hubCopies(of: edgeCluster, in: scope.snapshot)
        if let cluster = scope.cluster, !cluster.isPaused {
            // Its reconcilers would create the objects again.
            decision.setPaused(true, of: cluster)
        } else {
            delete(objects, &decision)
        }
        return objects.isEmpty
    }

    private func start(
        _ edgeCluster: EdgeCluster, _ status: PivotStatus?, _ scope: ClusterScope, _ decision: inout Decision,
        _ now: Timestamp
    ) {
        guard edgeCluster.owner == .hub, let cluster = scope.cluster else { return }
        if edgeCluster.isDeleting {
            // A paused Cluster could not be deleted.
            if cluster.isPaused { decision.setPaused(false, of: cluster) }
            return
        }
        if edgeCluster.annotation(Annotation.abortPivot) != nil {
            if status?.step == .aborted, cluster.isPaused { decision.setPaused(false, of: cluster) }
            return
        }
        guard !edgeCluster.isPaused else { return }
        if scope.machines.contains(where: { $0.isDeleting && !isOnlyDatastoreMember($0, scope) }) {
            // A bundle cannot carry a deletion, so these Machines go first, which needs an unpaused Cluster.
            if cluster.isPaused { decision.setPaused(false, of: cluster) }
            return
        }
        guard cluster.controlPlaneInitialized,
            let first = scope.hostMachines.first(where: { canReceiveObjects($0, scope) }),
            scope.hostMachines.allSatisfy(\.isIdle)
        else { return }
        if !cluster.isPaused, let wait = Self.contentWait(in: scope) { return decision.wait(wait) }
        guard cluster.isPaused else { return pause(cluster, initializedBy: first, scope, &decision) }
        // Wait for the Paused condition: written later, it would reach the site after the commit, or be set there
        // before it.
        guard cluster.condition(.paused)?.status == .isTrue else { return }
        // The epoch of an aborted pivot is never used again, so that a late report of it means nothing.
        let epoch = max(edgeCluster.epoch, status?.epoch ?? 0) + 1
        seal(edgeCluster, epoch: epoch, in: scope.snapshot, &decision, now)
    }

    /// Returns the wait for the first host to fetch the layers and their images. Without them, a site whose link fails
    /// after the pivot would have no pod network.
    public static func contentWait(in scope: ClusterScope) -> Wait? {
        guard scope.awaitsPivot, scope.cluster?.isPaused == false else { return nil }
        for host in scope.hostMachines where host.role == .controlPlane && host.hasJoined && !host.isDeleting {
            guard let content = host.content, let revision = host.running?.revision,
                !content.revisions.contains(revision)
            else { continue }
            return Wait(
                .waitingForImages,
                "the pivot starts once \(host.hostName) has the layers and container images of \(revision)"
                    + (content.message.map { ": \($0)" } ?? ""),
                on: host.key, unblockedBy: "\(host.hostName) has fetched them from the hub")
        }
        return nil
    }

    /// Whether the machine hosts the only datastore member, and was removed from its pool while it joined. It cannot
    /// leave before others have joined, which happens at the site. There it leaves like any other removed host.
    private func isOnlyDatastoreMember(_ machine: Machine, _ scope: ClusterScope) -> Bool {
        guard machine.isControlPlane, let host: HostMachine = scope.find(machine.name) else { return false }
        return !host.isDeleting && host.datastoreMember != nil
    }

    /// Whether a host runs this cluster's API server. The host that initialized the cluster may have been removed, and
    /// a host without a Bootstrap task may be an orphan of an earlier cluster.
    private func canReceiveObjects(_ host: HostMachine, _ scope: ClusterScope) -> Bool {
        host.role == .controlPlane && host.hasJoined && !host.isDeleting && scope.knowsRevision(of: host)
            && (host.task?.type == .bootstrap || host.datastoreMember?.isHealthy == true)
    }

    /// Pauses the Cluster, and records the revision that its first host runs: another revision may have been
    /// recorded just as that host started. From now on, only an update changes the revision.
    private func pause(
        _ cluster: Cluster, initializedBy first: HostMachine, _ scope: ClusterScope, _ decision: inout Decision
    ) {
        var changed = cluster
        changed.isPaused = true
        if let name = first.running?.revision, let revision: ClusterRevision = scope.find(name) {
            changed.annotations[Annotation.revision] = revision.name
        }
        decision.update(changed, from: cluster)
    }

    private func seal(
        _ edgeCluster: EdgeCluster, epoch: Int, in snapshot: Snapshot, _ decision: inout Decision, _ now: Timestamp
    ) {
        let bundle = PivotBundle(of: edgeCluster, in: snapshot)
        write(PivotStatus(step: .sealed, epoch: epoch, digest: bundle.digest, since: now), to: edgeCluster, &decision)
    }

    private func proceed(
        _ edgeCluster: EdgeCluster, _ status: PivotStatus, _ snapshot: Snapshot, _ decision: inout Decision,
        _ now: Timestamp
    ) {
        if edgeCluster.isDeleting || edgeCluster.annotation(Annotation.abortPivot) != nil {
            return write(status.moved(to: .aborted, now: now), to: edgeCluster, &decision)
        }
        guard PivotBundle(of: edgeCluster, in: snapshot).digest == status.digest else {
            return seal(edgeCluster, epoch: status.epoch, in: snapshot, &decision, now)
        }
        guard status.importedDigest == status.digest else {
            return decision.wait(status.importWait(on: edgeCluster))
        }
        if status.step == .sealed {
            return write(status.moved(to: .imported, now: now), to: edgeCluster, &decision)
        }
        var committed = edgeCluster
        committed.owner = .site
        committed.epoch = status.epoch
        // The revision that runs when the pivot commits is the current one. From here on, only updates change it.
        let scope = ClusterScope(snapshot, namespace: edgeCluster.namespace, name: edgeCluster.name)
        committed.currentRevision = committed.currentRevision ?? scope.revision?.name
        committed.pivot = status.moved(to: .committed, now: now)
        decision.updateStatus(committed, from: edgeCluster)
        decision.recordEvent(
            EventDraft(
                about: edgeCluster, reason: "Pivoted",
                message: "the site runs the cluster's objects at epoch \(status.epoch)"))
    }

    /// Returns the hub's copies of the objects that the site owns, owners last.
    private func hubCopies(of edgeCluster: EdgeCluster, in snapshot: Snapshot) -> [Unstructured] {
        PivotBundle(of: edgeCluster, in: snapshot).moved.reversed()
    }

    /// Removes finalizers first: the hosts belong to the site, and no reconciler at the hub may reset them.
    private func delete(_ copies: [Unstructured], _ decision: inout Decision) {
        for copy in copies {
            if copy.finalizers.isEmpty {
                decision.delete(copy)
            } else {
                var stripped = copy
                stripped.finalizers = []
                decision.update(stripped, from: copy)
            }
        }
    }

    private func write(_ status: PivotStatus, to edgeCluster: EdgeCluster, _ decision: inout Decision) {
        var changed = edgeCluster
        changed.pivot = status
        decision.updateStatus(changed, from: edgeCluster)
    }
}

extension PivotStatus {
    fileprivate func moved(to step: Step, now: Timestamp) -> PivotStatus {
        var next = self
        next.step = step
        next.since = now
        return next
    }
}

extension Decision {
    /// Sets or clears `spec.paused` of a Cluster.
    mutating func setPaused(_ isPaused: Bool, of cluster: Cluster) {
        var changed = cluster
        changed.isPaused = isPaused
        update(changed, from: cluster)
    }
}
