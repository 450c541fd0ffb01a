public import CorbelAPI

/// The state of the replacement of a hub's CA and revision key.
public struct KeyRotationStatus: NestedObject {
    public final class Fields: Sendable {
        public let startTime = Field<Timestamp?>("startTime", "When the rotation started; absent between rotations.")
        public let caBundle = Field<String>("caBundle", "The CAs that clients have to trust, in PEM.")
        public let expires = Field<Timestamp?>("expires", "When the CA that is in use expires.")
        public let awaited = Field<[String]>(
            "awaited",
            "The clusters, and the hosts without a cluster, that do not trust the next CA yet, as `PROJECT/NAME`.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }
}
