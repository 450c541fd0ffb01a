extension EdgeCluster {
    /// Whether the cluster runs the desired state.
    public var runsDesiredRevision: Bool {
        guard let current = self.currentRevision else { return self.latestRevision == nil }
        return isDesiredRevision(current)
    }

    /// Whether a revision describes the desired state. Two revisions may have the same content, for example after a
    /// change was reverted before its update started. The last part of a revision's name identifies the content.
    public func isDesiredRevision(_ revision: String) -> Bool {
        self.latestRevision.map { Self.content(of: $0) == Self.content(of: revision) } ?? false
    }

    private static func content(of revision: String) -> Substring? { revision.split(separator: "-").last }
}
