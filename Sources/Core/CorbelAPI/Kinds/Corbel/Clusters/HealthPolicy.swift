/// When a cluster counts as unhealthy, and when that raises an alert: `EdgeCluster.spec.health`.
public struct HealthPolicy: NestedObject {
    public final class Fields: Sendable {
        public let cpu = Field<Int>(
            "cpu", "The CPU usage of a host from which health is Yellow, in per cent and in steps of ten.",
            ifAbsent: 90, .range(10...100))
        public let memory = Field<Int>("memory", "The same for memory.", ifAbsent: 90, .range(10...100))
        // Between the two defaults, at 85, the kubelet starts to remove unused images and to evict pods.
        public let disk = Field<Int>(
            "disk", "The same for the disk with persistent data.", ifAbsent: 80, .range(10...100))
        public let diskCritical = Field<Int>(
            "diskCritical", "The disk usage from which health is Red.", ifAbsent: 90, .range(10...100))
        public let alertAfter = Field<Duration>(
            "alertAfter", "How long a problem lasts before its alert fires: 0s to 24h.", ifAbsent: .seconds(300))
        public let resolveAfter = Field<Duration>(
            "resolveAfter", "How long a problem is gone before its alert is resolved: 0s to 24h.",
            ifAbsent: .seconds(60))
        public let overrides = Field<[Override]>(
            "alerts", "The settings that differ for single alerts.", .keyed(by: "name"), .count(0...64), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The settings of one alert.
    public struct Override: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>(
                "name", "The alert's name.", .format { .string($0, oneOf: ClusterAlert.names) }, .required)
            public let alertAfter = Field<Duration?>("alertAfter", "Replaces `spec.health.alertAfter`.")
            public let isDisabled = Field<Bool>(
                "disabled", "Whether the alert is never raised. The cluster's health still shows the problem.",
                .omitEmpty)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
