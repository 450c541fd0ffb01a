public import CorbelAPI

extension EdgeCluster {
    /// Whether the cluster was created from a snapshot, and no restore has started it yet.
    public var awaitsRestore: Bool {
        annotation(Annotation.awaitsRestore) != nil && self.restoredFrom == nil && !isAtSite
    }
}
