/// Cluster API's `ContractVersionedObjectReference`: a reference without a version or a namespace.
public struct ContractReference: NestedObject {
    public final class Fields: Sendable {
        public let apiGroup = Field<String>("apiGroup", "The group.")
        public let kind = Field<String>("kind", "The kind.")
        public let name = Field<String>("name", "The name.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(_ groupKind: GroupKind, name: String) {
        json = [:]
        self.apiGroup = groupKind.group
        self.kind = groupKind.kind
        self.name = name
    }
}
