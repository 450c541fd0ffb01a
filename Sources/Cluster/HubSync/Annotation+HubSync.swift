public import ClusterControllers
import CorbelAPI

extension Annotation {
    /// On an EdgeCluster: aborts a pivot that has not committed.
    public static let abortPivot = "corbel.dev/abort-pivot"
    /// On an EdgeCluster: the epoch of a site that is permanently lost. The hub becomes the cluster's owner again.
    public static let forceDetach = "corbel.dev/force-detach"
    /// On an EdgeCluster at a restored hub: see `EdgeCluster.confirmationAnnotation`.
    public static let restoredWith = EdgeCluster.confirmationAnnotation
    /// On a site's copy of an EdgeCluster or ClusterUpdate: `GENERATION/TIME`, the generation and the creation time of
    /// the original that the spec was copied from. A restored hub sets the same value on an original whose spec it has
    /// adopted from the copy.
    public static let sourceGeneration = "corbel.dev/source-generation"
    /// On a Secret in a ``PivotBundle``: a random value, so that the bundle's digest does not reveal the Secret's data.
    public static let salt = "corbel.dev/salt"
}
