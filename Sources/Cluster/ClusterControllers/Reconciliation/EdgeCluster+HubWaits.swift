public import CorbelAPI

extension EdgeCluster {
    /// The author of the waits that the hub's own reconcilers record, whoever owns the cluster.
    public static let hubWaitAuthor = "hub"

    /// The entries of `status.waits` whose author is `hubWaitAuthor`.
    public var hubWaits: [RecordedWait] { self.waits.filter { $0.author == Self.hubWaitAuthor } }
}
