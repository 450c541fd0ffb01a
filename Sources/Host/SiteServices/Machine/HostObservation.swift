public import CorbelAPI
public import HostStateMachine

/// The observed state of a host.
public struct HostObservation: Sendable, Hashable {
    public var health = HealthReport()
    /// Whether the host has a datastore member; `nil` if that is unknown.
    public var hasDatastoreMember: Bool?
    /// The member's state; `nil` if there is none, or it is unreachable.
    public var datastore: DatastoreStatus?
    /// The API server on this host; `nil` if there is none.
    public var apiServer: APIServerAddress?
    public var failingComponents: [ComponentFailure] = []

    public init() {}
}
