public import CorbelAPI

/// A member of a datastore.
public struct DatastoreMember: Sendable, Hashable {
    /// The ID as the datastore's own tools display it.
    public var id: String
    /// The name of the member's host; empty if the member has never started.
    public var name: String
    /// The address of the member's host.
    public var address: String
    /// Whether the member counts towards the quorum. A learner does not.
    public var isVoter: Bool
    /// `nil` in a datastore without roles.
    public var role: DatastoreStatus.Role?

    var isLearner: Bool { !isVoter && role == nil }
}
