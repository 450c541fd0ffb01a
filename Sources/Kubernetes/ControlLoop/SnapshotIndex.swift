public import CorbelAPI

/// Data that is derived from a snapshot, and is too expensive to derive in every reconcile.
///
/// An index also names the inputs that are known only at run time: further kinds to watch, and blobs to load. The
/// ``ControllerStateMachine`` updates it before the next decision, provides these inputs, and drops them when the index
/// no longer names them.
public protocol SnapshotIndex: Sendable {
    /// The kinds that the index is derived from. They are always watched.
    var sources: [GroupKind] { get }
    /// The further kinds to watch now. The server need not serve them.
    var kinds: Set<GroupKind> { get }
    /// The JSON documents to load.
    var blobs: Set<BlobReference> { get }

    /// Whether a change calls for an update of the index, and for a reconcile by its readers.
    func isAffected(by change: CacheChange) -> Bool

    /// Returns the index of `snapshot`, which still has the previous one.
    func updated(from snapshot: Snapshot) -> Self
}

/// The index that a reconciler reads. The reconcilers of one ``ControllerStateMachine`` share one index.
public struct WatchedIndex: Sendable {
    /// The index of an empty snapshot.
    public var empty: any SnapshotIndex
    /// Returns the primary objects to reconcile after an update of the index.
    public var affects: @Sendable (Snapshot) -> [ObjectKey]

    public init(_ empty: any SnapshotIndex, affects: @escaping @Sendable (Snapshot) -> [ObjectKey]) {
        self.empty = empty
        self.affects = affects
    }
}
