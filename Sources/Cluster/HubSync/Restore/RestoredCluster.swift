import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Reconciles an EdgeCluster that a hub has restored from a backup. The site may be ahead of the backup, so the hub
/// adopts the site's state (`RestoreReport`) and changes nothing at the site until `Annotation.restored` is removed.
///
/// The state is the first row that matches. It is derived from the stored objects alone, so a crash loses nothing.
///
///     state          condition                                      each reconcile
///     unprotected    the finalizer is missing                       adds the finalizer
///     detaching      a user has force-detached the site             runs the next detach step
///     pivotUnknown   the hub is the owner in the backup, and this   runs `abortPivot`
///                    restore has not aborted the pivot yet
///     syncing        otherwise                                      claims hosts, runs the next sync step, and reports
///                                                                   the wait unless the step wrote the EdgeCluster
///
/// A step's write makes its own condition false, so the steps follow each other from top to bottom.
///
///     sync step          condition
///     wait               the site has not reported, or runs a successor of this cluster
///     importObject       the report carries a revision or an update
///     wait               the site's spec names hosts or Secrets that no user has confirmed
///     adoptSpec          the site's spec is newer
///     - if the site has only imported the cluster, and is not its owner:
///       abortPivot       the backup has a finished pivot, to an earlier site that was force-detached since
///       wait             the import is of a later cluster, whose pivot was lost with the hub
///       finish           otherwise
///     pauseCluster       the hub still has a Cluster, which has not acknowledged a pause
///     adoptStatus        the hub does not have the site as the owner, at an epoch above the site's
///     delete             the cluster was deleted after the backup
///     wait               the site has members that the hub has not claimed
///     supersede          the site is past updates that are open in the backup (also before the `finish` above)
///     finish             otherwise
///
///     detach step        condition
///     adoptSpec          the site's last report has a newer spec; unconfirmed hosts and Secrets are left out
///     claimHosts         hosts are left to claim: the hub resets only claimed hosts
///     pauseCluster       as above
///     assumeSiteOwns     the status does not have the site as the owner, with an aborted pivot
///     finish             otherwise; ``ForceDetach`` continues
public struct RestoredCluster {
    enum State {
        case unprotected
        case detaching(Step)
        case pivotUnknown
        case syncing(Step)
    }

    enum Step {
        case wait
        case importObject(Unstructured)
        /// Writes the hub's EdgeCluster with the site's spec.
        case adoptSpec(EdgeCluster)
        case claimHosts
        case abortPivot
        case pauseCluster(Cluster)
        /// Adopts the status of the site's copy.
        case adoptStatus(of: EdgeCluster)
        case assumeSiteOwns
        case delete
        case supersede([ClusterUpdate])
        /// Removes `Annotation.restored`.
        case finish
    }

    let cluster: EdgeCluster
    let scope: ClusterScope
    let claims: HostClaims
    let now: Timestamp

    public init(_ cluster: EdgeCluster, in snapshot: Snapshot, now: Timestamp) {
        self.cluster = cluster
        self.now = now
        scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        claims = HostClaims(of: cluster, in: snapshot)
    }

    /// The writes and waits of one reconcile.
    public var outcome: Outcome {
        var decision = Decision()
        switch state {
        case .unprotected:
            var protected = cluster
            protected.finalizers.append(Finalizer.edgeCluster)
            decision.update(protected, from: cluster)
        case .detaching(let step): run(step, &decision)
        case .pivotUnknown: run(.abortPivot, &decision)
        case .syncing(let step):
            // An unclaimed host may not even report what it runs.
            run(.claimHosts, &decision)
            run(step, &decision)
            if !decision.hasWritten(cluster) { reportWait(&decision, over: cluster) }
        }
        return decision.outcome
    }
}
