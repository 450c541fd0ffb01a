/// A reference to a blob of the same project in the hub's registry.
public struct BlobReference: NestedObject {
    public final class Fields: Sendable {
        public let digest = Field<String>(
            "digest", "The digest of the blob.", .required,
            .pattern("^sha256:[0-9a-f]{64}$", "sha256: and 64 hexadecimal digits"))
        public let size = Field<Int>("size", "The size of the blob in bytes.", .required, .range(0...1 << 40))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(digest: String, size: Int) {
        json = [:]
        self.digest = digest
        self.size = size
    }
}
