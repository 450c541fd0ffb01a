public import ControlLoop
public import CorbelAPI

/// The changes to a hub's store after it was restored from a backup, before anything acts on it.
public enum RestoredStore {
    /// Marks objects that sites may have newer versions of, and withdraws reset tasks that a backup must not issue
    /// twice: a host that has been reset since may serve another cluster by now.
    ///
    /// - Parameter time: When the backup was made.
    public static func mutations(in snapshot: Snapshot, backedUpAt time: Timestamp) -> [Mutation] {
        var decision = Decision()
        // Updates first: after an interruption, no cluster may be marked while its updates are not.
        for update in snapshot.list(ClusterUpdate.self) { mark(update, time, &decision) }
        for cluster in snapshot.list(EdgeCluster.self) { mark(cluster, time, &decision) }
        for host in snapshot.list(HostMachine.self) where host.task?.type == .reset {
            if host.label(WellKnown.clusterName) == nil {
                // `HandedBackHosts` issues the task again if the site still asks for it.
                decision.delete(host)
            } else if host.hasBootstrapped {
                var idle = host
                idle.task = nil
                decision.update(idle, from: host)
            }
        }
        return decision.outcome.mutations
    }

    /// Makes marked clusters say that they wait for their sites. Otherwise they would show the waits and the health in
    /// the backup as if they were current, until the hub's reconcilers have started.
    public static func statuses(in snapshot: Snapshot, now: Timestamp) -> [Mutation] {
        snapshot.list(EdgeCluster.self).filter(\.isRestored).flatMap {
            RestoredCluster($0, in: snapshot, now: now).statusWrite
        }
    }

    private static func mark(_ object: some Resource, _ time: Timestamp, _ decision: inout Decision) {
        var marked = Unstructured(object)
        marked.annotations[Annotation.restored] = time.rfc3339
        marked.annotations[Annotation.restoredWith] = nil
        marked.annotations[Annotation.told] = nil
        // The site may have been given up since, and another one may run the cluster.
        marked.annotations[Annotation.reclaim] = nil
        decision.update(marked, from: object)
    }
}

extension Resource {
    /// Whether a restored hub leaves the object alone, because the site may be ahead of the backup.
    public var isRestored: Bool { annotation(Annotation.restored) != nil }

    /// Returns the object without the marks of the restore.
    func released() -> Self {
        var released = self
        released.annotations[Annotation.restored] = nil
        released.annotations[Annotation.restoredWith] = nil
        released.annotations[Annotation.told] = nil
        return released
    }
}
