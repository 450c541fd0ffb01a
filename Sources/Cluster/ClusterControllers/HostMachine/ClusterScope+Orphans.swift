public import CorbelAPI

// An orphan is a host that runs Kubernetes although no object records its Bootstrap task. The loss of a site and the
// restore of a hub leave orphans behind. The cluster controllers see these events only through their orphans.
extension ClusterScope {
    /// Whether a host is an orphan of an earlier cluster, and has to be reset before it joins this cluster.
    func isOrphan(_ host: HostMachine) -> Bool {
        guard host.hasJoined else { return false }
        // The pivot needs the revision that the host runs.
        if awaitsPivot, !knowsRevision(of: host) { return true }
        guard host.task == nil, host.annotation(Annotation.retriedTaskSince) == nil else { return false }
        // A host with a healthy etcd member has initialised this cluster, and is adopted.
        guard hasWorkloadAPI else { return host.datastoreMember?.isHealthy != true }
        // A user may have deleted the Node of a member, whose Machine still names it.
        let machine: Machine? = find(host.name)
        return machine?.nodeName == nil && node(ofHost: host.hostName) == nil
    }

    /// Returns the time from which orphans could report to their HostMachines, or `now` if they cannot yet. `nil` if no
    /// orphans are expected.
    func orphansExpectedSince(now: Timestamp) -> Timestamp? {
        guard let edgeCluster, edgeCluster.mayHaveOrphans else { return nil }
        return edgeCluster.pivot?.since ?? now
    }
}

extension EdgeCluster {
    /// Whether the cluster starts over after records were lost, so that any of its hosts may be an orphan.
    public var mayHaveOrphans: Bool { !isRestored && self.pivot?.followsLoss == true }
}
