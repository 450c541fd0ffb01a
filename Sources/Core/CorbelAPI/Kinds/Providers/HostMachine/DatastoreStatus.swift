/// A control-plane host's member of the datastore: `HostMachine.status.datastore`.
public struct DatastoreStatus: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "The member's ID.")
        public let name = Field<String>("name", "The member's name.")
        public let isLearner = Field<Bool>("learner", "Whether the member is a learner, which does not vote.")
        public let isLeader = Field<Bool>("leader", "Whether the member is the leader.")
        public let isHealthy = Field<Bool>("healthy", "Whether the member is healthy.")
        public let members = Field<[Member]>("members", "All members that this member knows.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// An entry of the datastore's member list.
    public struct Member: NestedObject {
        public final class Fields: Sendable {
            public let id = Field<String>("id", "The member's ID.")
            public let name = Field<String>("name", "The member's name; empty until the member has started.")
            public let address = Field<String?>("address", "The address of the member's host.")
            public let isLearner = Field<Bool>("learner", "Whether the member is a learner, which does not vote.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
