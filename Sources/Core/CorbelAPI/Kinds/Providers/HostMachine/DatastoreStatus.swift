/// A control-plane host's member of the datastore: `HostMachine.status.datastore`.
public struct DatastoreStatus: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "The member's ID.")
        public let name = Field<String>("name", "The member's name.")
        public let isLearner = Field<Bool>("learner", "Whether the member is a learner, which does not vote.")
        public let role = Field<Role?>("role", "The member's role, in a datastore that assigns roles itself.")
        public let isLeader = Field<Bool>("leader", "Whether the member is the leader.")
        public let isHealthy = Field<Bool>("healthy", "Whether the member is healthy.")
        public let members = Field<[Member]>("members", "All members that this member knows.")
        public let usage = Field<Int?>(
            "usage", "The size of the member's database, in per cent of its quota and in steps of ten.",
            .range(0...100))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The roles in dqlite, which has one voter among fewer than three members, and otherwise three. Unlike a learner,
    /// a member without a vote has finished joining.
    public enum Role: String, CaseIterable, FieldValue {
        case voter = "Voter"
        /// Has a copy of the data, and no vote.
        case standBy = "StandBy"
        /// Has neither.
        case spare = "Spare"
    }

    /// The usage from which a database counts as nearly full.
    public static let highUsage = 80

    /// An alarm of etcd. While any member has one, all members refuse writes.
    public enum Alarm: String, CaseIterable, FieldValue {
        /// The members' data differ.
        case corrupt = "CORRUPT"
        /// A member's database has reached its quota.
        case noSpace = "NOSPACE"
    }

    /// An entry of the datastore's member list.
    public struct Member: NestedObject {
        public final class Fields: Sendable {
            public let id = Field<String>("id", "The member's ID.")
            public let name = Field<String>("name", "The member's name; empty until the member has started.")
            public let address = Field<String?>("address", "The address of the member's host.")
            public let isLearner = Field<Bool>("learner", "Whether the member is a learner, which does not vote.")
            public let role = Field<Role?>("role", "The member's role, in a datastore that assigns roles itself.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
