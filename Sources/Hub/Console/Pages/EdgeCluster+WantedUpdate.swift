import CorbelAPI
import Reports

extension EdgeCluster {
    /// The update to the desired revision, which has the revision's name; `nil` if the cluster runs that revision.
    var wantedUpdate: ObjectKey? {
        guard let latestRevision, currentRevision != nil, !runsDesiredRevision else { return nil }
        return ClusterUpdate.key(namespace: namespace, name: latestRevision)
    }
}
