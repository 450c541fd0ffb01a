/// What a ``VolumeSnapshotPolicy`` has produced: an element of `EdgeCluster.status.volumeSnapshots`.
public struct VolumeSnapshotSummary: NestedObject {
    public final class Fields: Sendable {
        public let layer = Field<String>("layer", "The layer that has the policy.")
        public let name = Field<String>("name", "The policy's name.")
        public let claims = Field<Int>("claims", "The number of bound claims that the policy selects.")
        public let ready = Field<Int>("ready", "The number of its snapshots that are ready to use.")
        public let completeAsOf = Field<Timestamp?>(
            "completeAsOf", "Each claim has a ready snapshot from this time or later. Unset if a claim has none.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
