/// Which PersistentVolumeClaims of a site get CSI VolumeSnapshots, when, and how many of these stay.
public struct VolumeSnapshotPolicy: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The policy's name, unique within the layer.", .dnsLabel, .required)
        public let namespace = Field<String>(
            "namespace", "The namespace of the PersistentVolumeClaims.", .dnsLabel, .required)
        public let selector = Field<String>(
            "selector", "A label selector for the claims, as for `kubectl get -l`. If unset, all bound claims.",
            .length(0...1024), .omitEmpty)
        public let className = Field<String?>(
            "volumeSnapshotClassName", "The VolumeSnapshotClass. If unset, the default of the claim's driver.",
            .length(1...253))
        public let interval = Field<Duration?>(
            "interval", "The time between scheduled snapshots: at least 1m. If unset, none are scheduled.")
        public let beforeUpdate = Field<Bool>(
            "beforeUpdate", "Whether an update first takes snapshots, and waits until they are ready.", default: true)
        public let retain = Field<Int>(
            "retain", "How many scheduled snapshots of each claim stay, and how many from before updates.", default: 3,
            .range(1...100))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The shortest `interval`.
    public static let minimumInterval = Duration.seconds(60)
}
