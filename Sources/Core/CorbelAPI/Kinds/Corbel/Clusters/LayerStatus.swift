/// The readiness of a layer: an element of `EdgeCluster.status.layers`.
public struct LayerStatus: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>(
            "name", "The layer's name. A removed layer is listed while it has objects left.")
        public let isReady = Field<Bool>("ready", "Whether the layer is applied and its objects are ready.")
        public let message = Field<String?>("message", "What the layer is waiting for.")
        public let leftBehind = Field<[String]>(
            "leftBehind", "The objects that are no longer part of the layer, but were not deleted.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
