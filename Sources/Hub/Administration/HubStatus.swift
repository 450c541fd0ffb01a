public import CorbelAPI

/// The health and the version of the hub that responds.
public struct HubStatus: NestedObject {
    public final class Fields: Sendable {
        public let version = Field<String>("version", "The version of Corbel.")
        public let startTime = Field<Timestamp?>("startTime", "When the process started.")
        public let store = Field<String>("store", "`SQLite`, or the address of etcd.")
        public let isStoreShared = Field<Bool>("isStoreShared", "Whether other hubs may serve from the same store.")
        public let checks = Field<[ReadinessCheck]>("checks", "The checks of `/readyz`.")
        public let warnings = Field<[String: String]>(
            "warnings", "What needs attention in `backups` and `controllers`, though the hub can serve.")
        public let counts = Field<[String: Int]>(
            "counts", "The numbers of tenants, projects, clusters, hosts and users.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public var isReady: Bool { self.checks.allSatisfy { $0.problem == nil } }
}

/// A condition for serving requests.
public struct ReadinessCheck: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "What is checked.")
        public let problem = Field<String?>("problem", "Why the check fails.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
