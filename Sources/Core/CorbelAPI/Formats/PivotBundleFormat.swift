/// A `PivotBundle`, as the hub serves it to a cluster's first host.
public struct PivotBundleFormat: NestedObject {
    public final class Fields: Sendable {
        public let epoch = Field<Int>("epoch", "The epoch of the pivot.")
        public let digest = Field<String>(
            "digest", "The digest of the objects, which the host computes again after its import.")
        public let moved = Field<[Unstructured]>("moved", "The objects that the site owns afterwards.")
        public let copied = Field<[Unstructured]>("copied", "The objects that the hub keeps too.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
