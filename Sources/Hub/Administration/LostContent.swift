public import CorbelAPI

/// A blob or an image that an object needs, and that the hub's registry lacks.
public struct LostContent: NestedObject {
    public final class Fields: Sendable {
        public let project = Field<String>("project", "The namespace of the object.")
        public let user = Field<String>("user", "The kind and the name of the object.")
        public let cluster = Field<String?>("cluster", "The EdgeCluster that the object belongs to.")
        public let content = Field<String>("content", "What is missing.")
        public let remedy = Field<String>("remedy", "How to get it back.")
        public let isImage = Field<Bool>(
            "image", "Whether it is an image, of which hosts may have a copy.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Where a GET request lists the lost content as `items`. Its parameter is `project`.
    public static let path = "/v2/_corbel/lost"
}
