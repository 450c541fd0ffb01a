public import ControlLoop
public import CorbelAPI

/// The hub's side of the pivot.
///
///     step        event                                          next       writes
///     -           the first host serves                          -          Cluster.spec.paused
///     -, Aborted  the Cluster is paused for it                   Sealed     epoch N+1, digest
///     Sealed      a sealed object has changed                    Sealed     the new digest; earlier reports are void
///     Sealed      the report names the digest                    Imported
///     Imported    a sealed object has changed                    Sealed     as above
///     Imported    -                                              Committed  plane and epoch, in one compare-and-swap
///     Committed   the site reports the release                   Released
///     Released    copies are left                                Released   finalizers, then deletions, owners last
///     Released    none is left                                   Deleted
///     Sealed, Imported  a user aborts, or deletes the cluster    Aborted    then the Cluster is unpaused
///     from Committed on the site is given up                     -          copies are deleted, then ``Reclamation``
///
/// Decides from the current state alone, so the same table applies after a crash at any point.
public struct PivotReconciler: Reconciler {
    public let name = "pivot"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate {
        .intent { cluster in ["currentRevision", "epoch", "pivot", "plane"].map { cluster.json["status", $0] } }
    }

    public init() {}

    /// The digest of the bundle covers everything in it, including status fields that no other reconciler reads, and
    /// Secrets that do not have the cluster's label because they belong to users.
    public var watches: [WatchedKind] {
        let labelled = (PivotBundle.movedKinds + [ClusterRevision.groupKind]).map {
            Watching.cluster(of: $0, .any, wakes: EdgeCluster.groupKind)
        }
        let named = WatchedKind(Secret.groupKind) { secret, snapshot in
            snapshot.list(EdgeCluster.self, namespace: secret.namespace)
                .filter { $0.copiedSecretNames.contains(secret.name) }.map(\.key)
        }
        return labelled + [named]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let edgeCluster: EdgeCluster = snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name),
            !edgeCluster.isRestored
        else { return .done }
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        var decision = Decision()
        let status = PivotStatus(of: edgeCluster)
        if let reclamation = Reclamation(of: edgeCluster, scope) {
            if deleteCopies(of: edgeCluster, snapshot, &decision) { reclamation.carryOut(&decision, now: now) }
            return decision.outcome
        }
        switch status?.step {
        case .aborted where status?.since == nil:
            // It was aborted by a restore or with its site. From now on, hosts look for their machines here.
            guard var next = status else { break }
            next.since = now
            var resumed = edgeCluster
            resumed.epoch = max(edgeCluster.epoch, next.epoch)
            resumed.json["status", "pivot"] = next.json
            decision.updateStatus(resumed, from: edgeCluster)
        case nil, .aborted: begin(edgeCluster, status, scope, &decision, now)
        case .sealed, .imported:
            guard let status else { break }
            proceed(edgeCluster, status, snapshot, &decision, now)
        case .committed: awaitRelease(edgeCluster, status, &decision, now)
        case .released:
            guard deleteCopies(of: edgeCluster, snapshot, &decision), var next = status else { break }
            next.step = .deleted
            next.since = now
            write(next, to: edgeCluster, &decision)
        case .deleted: break
        }
        return decision.outcome
    }

    private func begin(
        _ edgeCluster: EdgeCluster, _ status: PivotStatus?, _ scope: ClusterScope, _ decision: inout Decision,
        _ now: Timestamp
    ) {
        guard edgeCluster.plane == .hub, let cluster = scope.cluster else { return }
        if edgeCluster.isDeleting {
            // A paused Cluster could not be deleted.
            if cluster.isPaused { setPause(false, of: cluster, &decision) }
            return
        }
        if edgeCluster.annotation(Annotation.abortPivot) != nil {
            if status?.step == .aborted, cluster.isPaused { setPause(false, of: cluster, &decision) }
            return
        }
        guard !edgeCluster.isPaused else { return }
        if scope.machines.contains(where: { $0.isDeleting && !isOnlyEtcdMember($0, scope) }) {
            // Machines that are being deleted have to go first: the receiving plane would not know that they were to
            // go. While the Cluster is paused, they would not go.
            if cluster.isPaused { setPause(false, of: cluster, &decision) }
            return
        }
        guard cluster.controlPlaneInitialized,
            let first = scope.hostMachines.first(where: { isOfControlPlane($0, scope) }),
            scope.hostMachines.allSatisfy(\.isIdle)
        else { return }
        guard cluster.isPaused else { return rest(cluster, begunBy: first, scope, &decision) }
        // Wait for the Paused condition: written later, it would reach the site after the commit, or be set there
        // before it.
        guard cluster.condition("Paused")?.status == .isTrue else { return }
        // The epoch of an aborted pivot is never used again, so that a late report of it means nothing.
        let epoch = max(edgeCluster.epoch, status?.epoch ?? 0) + 1
        seal(edgeCluster, epoch: epoch, in: scope.snapshot, &decision, now)
    }

    /// Whether the machine hosts the only etcd member, and was removed from its pool while it joined. It cannot leave
    /// before others have joined, which happens at the site. There it leaves like any host that its pool no longer
    /// names.
    private func isOnlyEtcdMember(_ machine: Machine, _ scope: ClusterScope) -> Bool {
        guard machine.isControlPlane, let host: HostMachine = scope.find(machine.name) else { return false }
        return !host.isDeleting && EtcdMember(of: host) != nil
    }

    /// Whether the host can receive the objects: the one that initialised the cluster may have been removed since, and
    /// one that nothing has told to join may serve an earlier cluster.
    private func isOfControlPlane(_ host: HostMachine, _ scope: ClusterScope) -> Bool {
        host.role == .controlPlane && host.hasJoined && !host.isDeleting && scope.knowsRevision(of: host)
            && (host.task?.type == .bootstrap || EtcdMember(of: host)?.isHealthy == true)
    }

    /// Pauses the Cluster, and records the revision that its first host runs: another one may have been recorded at
    /// the moment when that host began. From here on, only an update changes the revision.
    private func rest(
        _ cluster: Cluster, begunBy first: HostMachine, _ scope: ClusterScope, _ decision: inout Decision
    ) {
        var changed = cluster
        changed.isPaused = true
        if let name = first.running?.revision, let revision: ClusterRevision = scope.find(name) {
            changed.annotations[Annotation.revision] = revision.name
        }
        decision.update(changed, from: cluster)
    }

    private func setPause(_ isPaused: Bool, of cluster: Cluster, _ decision: inout Decision) {
        var changed = cluster
        changed.isPaused = isPaused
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
        var next = status
        if edgeCluster.isDeleting || edgeCluster.annotation(Annotation.abortPivot) != nil {
            next.step = .aborted
            next.since = now
            return write(next, to: edgeCluster, &decision)
        }
        guard PivotBundle(of: edgeCluster, in: snapshot).digest == status.digest else {
            return seal(edgeCluster, epoch: status.epoch, in: snapshot, &decision, now)
        }
        guard status.importedDigest == status.digest else {
            return decision.wait(status.importWait(on: edgeCluster))
        }
        next.since = now
        if status.step == .sealed {
            next.step = .imported
            return write(next, to: edgeCluster, &decision)
        }
        next.step = .committed
        var committed = edgeCluster
        committed.plane = .site
        committed.epoch = status.epoch
        // The revision that runs when the pivot commits is the current one. From here on, only updates change it.
        let scope = ClusterScope(snapshot, namespace: edgeCluster.namespace, name: edgeCluster.name)
        committed.currentRevision = committed.currentRevision ?? scope.revision?.name
        committed.json["status", "pivot"] = next.json
        decision.updateStatus(committed, from: edgeCluster)
        decision.announce(
            EventDraft(
                about: edgeCluster, reason: "Pivoted",
                message: "the site runs the cluster's objects at epoch \(status.epoch)"))
    }

    private func awaitRelease(
        _ edgeCluster: EdgeCluster, _ status: PivotStatus?, _ decision: inout Decision, _ now: Timestamp
    ) {
        guard var next = status else { return }
        // A site that has ended can no longer report it.
        let hasEnded = edgeCluster.isDeleting && edgeCluster.members.isEmpty
        guard next.isReleasedAtSite || hasEnded else {
            return decision.wait(next.releaseWait(on: edgeCluster))
        }
        next.step = .released
        next.since = now
        write(next, to: edgeCluster, &decision)
    }

    /// Deletes the hub's copies, and returns whether none is left. Finalizers go first: the hosts belong to the
    /// site now, and nothing here may reset them.
    private func deleteCopies(
        of edgeCluster: EdgeCluster, _ snapshot: Snapshot, _ decision: inout Decision
    ) -> Bool {
        let copies = PivotBundle(of: edgeCluster, in: snapshot).moved.reversed()
        for copy in copies {
            if copy.finalizers.isEmpty {
                decision.delete(copy)
            } else {
                var stripped = copy
                stripped.finalizers = []
                decision.update(stripped, from: copy)
            }
        }
        return copies.isEmpty
    }

    private func write(_ status: PivotStatus, to edgeCluster: EdgeCluster, _ decision: inout Decision) {
        var changed = edgeCluster
        changed.json["status", "pivot"] = status.json
        decision.updateStatus(changed, from: edgeCluster)
    }
}
