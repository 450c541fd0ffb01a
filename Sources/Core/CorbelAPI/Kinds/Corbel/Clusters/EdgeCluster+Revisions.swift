extension EdgeCluster {
    /// Whether the cluster runs the desired state.
    public var runsDesiredRevision: Bool {
        guard let current = self.currentRevision else { return self.latestRevision == nil }
        return isDesiredRevision(current)
    }

    /// Whether a revision describes the desired state. Two revisions may have the same content, for example after a
    /// change was reverted before its update started.
    public func isDesiredRevision(_ revision: String) -> Bool {
        self.latestRevision.map { ObjectName.digest(ofRevision: $0) } == ObjectName.digest(ofRevision: revision)
    }
}
