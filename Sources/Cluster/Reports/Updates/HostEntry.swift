public import CorbelAPI

/// A host's progress, as recorded in the status of a ClusterUpdate.
public struct HostEntry: Sendable, Hashable {
    public var name: String
    /// Such as `Pending`, `Applying` or `Done`.
    public var phase: String
    /// When the host entered this phase.
    public var since: Timestamp?
    public var message: String

    /// Whether the host's update is in progress.
    public var isUnderWay: Bool { !["Pending", "Prepared", "Done"].contains(phase) }
}
