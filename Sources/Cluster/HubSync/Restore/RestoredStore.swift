import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// The writes to a hub's store after a restore from a backup, before any reconciler starts.
public enum RestoredStore {
    /// Returns the writes that annotate the objects of which sites may have newer versions, that pause fleet
    /// rollouts, and that withdraw Reset tasks: a host that was reset after the backup may be in another cluster now.
    ///
    /// - Parameter time: When the backup was made.
    public static func mutations(in snapshot: Snapshot, backedUpAt time: Timestamp) -> [Mutation] {
        var decision = Decision()
        // Updates first: after an interruption, no cluster may be annotated unless its updates are.
        for update in snapshot.list(ClusterUpdate.self) { mark(update, time, &decision) }
        for cluster in snapshot.list(EdgeCluster.self) { mark(cluster, time, &decision) }
        // A user may have paused or deleted a rollout after the backup, because its update is bad.
        for rollout in snapshot.list(FleetRollout.self) where rollout.phase != .completed {
            var paused = rollout
            paused.isPaused = true
            decision.update(paused, from: rollout)
        }
        for host in snapshot.list(HostMachine.self) where host.task?.type == .reset {
            if host.label(WellKnown.clusterName) == nil {
                // `PendingResets` issues the task again if the site still lists the host.
                decision.delete(host)
            } else if host.hasBootstrapped {
                var idle = host
                idle.task = nil
                decision.update(idle, from: host)
            }
        }
        return decision.outcome.mutations
    }

    /// Returns the writes that make annotated clusters show that they wait for their sites. Until the reconcilers have
    /// started, they would otherwise show the backup's waits and health as current.
    public static func statuses(in snapshot: Snapshot, now: Timestamp) -> [Mutation] {
        var decision = Decision()
        for stored in snapshot.list(EdgeCluster.self) where stored.isRestored {
            var cluster = stored
            cluster.removeRestoreReport()
            RestoredCluster(cluster, in: snapshot, now: now).reportWait(&decision, over: stored)
        }
        return decision.mutations
    }

    private static func mark(_ object: some Resource, _ time: Timestamp, _ decision: inout Decision) {
        var marked = Unstructured(object)
        marked.annotations[Annotation.restored] = time.rfc3339
        marked.annotations[Annotation.restoredWith] = nil
        marked.annotations[Annotation.sourceGeneration] = nil
        // The force-detach may have finished after the backup, and a new site may own the cluster.
        marked.annotations[Annotation.forceDetach] = nil
        decision.update(marked, from: object)
    }
}

extension Resource {
    /// The object without the annotations that a restore uses.
    public var withoutRestoreAnnotations: Self {
        var object = self
        object.annotations[Annotation.restored] = nil
        object.annotations[Annotation.restoredWith] = nil
        object.annotations[Annotation.sourceGeneration] = nil
        return object
    }
}
