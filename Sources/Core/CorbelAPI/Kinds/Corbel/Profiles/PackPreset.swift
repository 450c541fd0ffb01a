/// A named change to the values of a pack, which a layer can select.
public struct PackPreset: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The preset's name.", .length(1...253), .required)
        public let displayName = Field<String?>("displayName", "The display name.")
        public let group = Field<String?>("group", "A layer can select only one preset of each group.")
        public let remove = Field<[String]>("remove", "The paths of the values to remove, with dots.", .omitEmpty)
        public let add = Field<String>(
            "add", "The values to add after the removal, as YAML.", .length(0...1_000_000), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
