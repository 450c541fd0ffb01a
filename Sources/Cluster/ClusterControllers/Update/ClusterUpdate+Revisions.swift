public import CorbelAPI
import Revisions

extension ClusterUpdate {
    /// The revisions that the update needs: its target, and the revisions that hosts run before it.
    public var revisions: [String] {
        [self.toRevision, self.fromRevision] + self.plan.hosts.compactMap(\.fromRevision)
    }
}
