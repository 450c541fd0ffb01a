public import CorbelAPI

/// The blobs that a collection has removed, or that it would remove.
public struct Garbage: NestedObject {
    public final class Fields: Sendable {
        public let images = Field<[String]>("images", "The tagged images that go too, as `REPOSITORY:TAG`.")
        public let blobs = Field<[UnusedBlob]>("blobs", "The blobs.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Where a POST request starts a collection. Its parameters are `project`, `gracePeriodSeconds`,
    /// `imageRetentionSeconds` and `dryRun`.
    public static let path = "/v2/_corbel/gc"
    /// How long a blob is kept after it was pushed. Pushing a bundle over a slow link takes hours.
    public static let gracePeriod = Duration.seconds(24 * 3600)
    /// How long an image is kept by default after it was last used or pushed.
    public static let imageRetention = Duration.seconds(30 * 24 * 3600)

    /// The size of all blobs in bytes.
    public var size: Int64 { self.blobs.reduce(0) { $0 + $1.size } }
}

/// A blob that nothing refers to.
public struct UnusedBlob: NestedObject {
    public final class Fields: Sendable {
        public let project = Field<String>("project", "The namespace that has the blob.")
        public let digest = Field<String>("digest", "The digest of the blob.")
        public let size = Field<Int64>("size", "The size in bytes.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
