/// The readiness of a layer: an element of `EdgeCluster.status.layers`.
public struct LayerStatus: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>(
            "name", "The layer's name. A removed layer is listed while it has objects left.")
        public let isReady = Field<Bool>("ready", "Whether the layer is applied and its objects are ready.")
        public let message = Field<String?>("message", "What the layer is waiting for.")
        public let leftBehind = Field<[String]>(
            "leftBehind", "The objects that are no longer part of the layer, but were not deleted.", .omitEmpty)
        public let amended = Field<[String]>(
            "amended", "The first 200 objects that existed before the layer, and that it never deletes.", .omitEmpty)
        public let unknownOrigin = Field<[String]>(
            "unknownOrigin", "The first 200 objects that the layer may not have created, and so never deletes.",
            .omitEmpty)
    }

    /// How many objects `amended` and `unknownOrigin` list at most.
    public static let listLimit = 200

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
