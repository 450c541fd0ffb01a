/// A `HubPlacement`, as a local hub sends it and as a host stores it.
public struct PlacementFormat: NestedObject {
    public final class Fields: Sendable {
        public let role = Field<Role?>("role", "The host's part in running the hub.")
        public let hubs = Field<[String]>("hubs", "The addresses of etcd's members.")
        public let endpoint = Field<String?>("endpoint", "The virtual IP or the name of the hub's cluster.")
        public let initialCluster = Field<String?>("initialCluster", "etcd's `--initial-cluster`.")
        public let storeCA = Field<String?>("storeCA", "The certificate of etcd's CA, in PEM.")
        public let storeCAKey = Field<String?>("storeCAKey", "Its key, in PEM.")
        public let recoveryKey = Field<String?>("recoveryKey", "The hub's recovery key.")
        public let wait = Field<String?>("wait", "What the replication is waiting for.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// A host's part in running the hub.
    public enum Role: String, CaseIterable, FieldValue {
        /// It runs no hub, and keeps none of the hub's data.
        case client
        /// It runs the only hub, over SQLite.
        case first
        /// It moves the objects from SQLite to a new etcd.
        case migrating
        /// It waits to be added to that etcd, and has no data of an earlier membership.
        case candidate
        /// Its member of etcd is catching up.
        case learner
        /// It runs a voting member of etcd, and a hub.
        case voter
        /// It makes its member the only one. Only a user gives a host this role.
        case recovering
    }
}
