/// What a cluster's owner observes of one host: an element of `EdgeCluster.status.memberDetails`.
public struct MemberStatus: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The host's name.", .length(0...253))
        public let isReady = Field<Bool>("ready", "Whether the host's Machine is ready.")
        public let slots = Field<SlotStatus?>("slots", "The OS slots, without their digests.")
        public let datastoreRole = Field<DatastoreStatus.Role?>("datastoreRole", "The member's role in dqlite.")
        public let datastore = Field<DatastoreState?>("datastore", "The state of the host's member of the datastore.")
        public let datastoreUsage = Field<Int?>(
            "datastoreUsage", "The size of the member's database, in per cent of its quota and in steps of ten.",
            .range(0...100))
        public let resources = Field<ResourceUsage>(
            "resources", "The usage in steps of ten per cent; of CPU and memory, over five minutes.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The maximum number of hosts whose details a cluster reports. Each change sends the whole status to the hub.
    public static let limit = 64

    /// The states of a member of the datastore. Which member leads is in `status.datastoreLeader`.
    public enum DatastoreState: String, CaseIterable, FieldValue {
        case voter = "Voter"
        /// Any healthy member without a vote.
        case learner = "Learner"
        case unhealthy = "Unhealthy"
    }
}
