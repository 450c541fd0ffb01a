extension EdgeCluster {
    /// Whether the cluster runs the desired state.
    public var runsDesiredRevision: Bool {
        guard let currentRevision, latestRevision != nil else { return latestRevision == currentRevision }
        return isDesiredRevision(currentRevision)
    }

    /// Whether a revision describes the desired state. Two revisions may have the same content, for example after a
    /// change was reverted before it had begun. The last part of their names identifies the content.
    public func isDesiredRevision(_ revision: String) -> Bool {
        latestRevision.map { Self.content(of: $0) == Self.content(of: revision) } ?? false
    }

    private static func content(of revision: String) -> Substring? { revision.split(separator: "-").last }
}
