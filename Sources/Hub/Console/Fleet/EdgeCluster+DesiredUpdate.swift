import CorbelAPI

extension EdgeCluster {
    /// The key of the update to the desired revision; `nil` if the cluster runs that revision, or none yet.
    var desiredUpdateKey: ObjectKey? {
        guard let latest = self.latestRevision, self.currentRevision != nil, !runsDesiredRevision else { return nil }
        // An update is named after its target revision.
        return ClusterUpdate.key(namespace: namespace, name: latest)
    }
}
