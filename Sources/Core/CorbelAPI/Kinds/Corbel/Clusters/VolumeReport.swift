/// Which of a site's volumes have backups: `EdgeCluster.status.volumes`.
public struct VolumeReport: NestedObject {
    public final class Fields: Sendable {
        public let claims = Field<[Claim]>(
            "claims", "The first \(VolumeReport.limit) claims, those that need attention first.", .count(0...1000),
            .omitEmpty)
        public let total = Field<Int>("total", "The number of all claims.", .omitEmpty)
        public let restoreID = Field<String?>(
            "restoreID", "The restore of the cluster whose VolumeRestores the report includes.", .length(0...64))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The most claims in a report.
    public static let limit = 100

    /// The state of one PersistentVolumeClaim.
    public struct Claim: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The claim, as NAMESPACE/NAME.", .length(0...320))
            public let backedUpAt = Field<Timestamp?>("backedUpAt", "The time of its newest backup; unset if none.")
            public let consistency = Field<VolumeBackup.Consistency?>("consistency", "That of the newest backup.")
            public let deadline = Field<Timestamp?>(
                "deadline", "When its next backup is overdue. Unset if none is scheduled.")
            public let failure = Field<String?>("failure", "Why its last backup failed.", .length(0...1000))
            public let restore = Field<String?>("restore", "The step of an unfinished restore.", .length(0...1000))
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
