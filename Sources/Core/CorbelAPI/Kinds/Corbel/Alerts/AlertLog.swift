/// The alerts of the cluster of the same name, its latest notifications, and how far each receiver has got.
///
/// These are one object so that one write changes an alert and records its notification.
public struct AlertLog: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let status = FieldSchema("status", "What the hub has recorded.")
        public let alerts = Field<[ClusterAlert]>(
            "status.alerts", "The pending and the firing alerts.", .count(0...64), .omitEmpty)
        public let firingCount = Field<Int>("status.firing", "The number of firing alerts.")
        public let notifications = Field<[ClusterNotification]>(
            "status.notifications", "The latest notifications, oldest first.", .count(0...AlertLog.capacity),
            .omitEmpty)
        public let clusterLabels = Field<[String: String]>(
            "status.clusterLabels", "The labels of the cluster, by which receivers select it.", .omitEmpty)
        public let announcedUpdates = Field<[String: String]>(
            "status.updates", "The last event of each ClusterUpdate, with its attempt.", .omitEmpty)
        public let vulnerabilities = Field<[String]>(
            "status.vulnerabilities", "In the log of the project, the vulnerabilities of its alert.", .omitEmpty)
        public let delivered = Field<[String: Int]>(
            "status.delivered", "The sequence of the last notification that each receiver accepted, by its UID.",
            .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "AlertLog", plural: "alertlogs",
        schema: schema("The alerts and the latest notifications of the cluster of the same name. The hub writes it."),
        columns: [.init("Firing", field: fields.firingCount), .age], selectableFields: [fields.firingCount.path])

    /// The name of the log for alerts about a whole project. No cluster can have it.
    public static let projectName = "all.clusters"
    /// The number of notifications that a log keeps.
    public static let capacity = 32
    /// How long the hub tries to deliver a notification, unless its alert is still firing.
    public static let deliveryPeriod = Duration.seconds(86400)
}
