/// Confidential data (core/v1 Secret).
public struct Secret: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.core, version: "v1", kind: "Secret", plural: "secrets",
        schema: .object(
            "A small amount of sensitive data, such as a password or a key.",
            [
                "data": .strings("The entries, encoded in base64."),
                "stringData": .strings("Entries as plain text. The server moves them into `data`."),
                "type": .string("The type of the data.").defaulting(to: "Opaque"),
                "immutable": .boolean("Whether the entries cannot be updated."),
            ]), hasStatus: false,
        columns: [
            .init("Type", .field(["type"])), .init("Data", "integer", .count(["data"])),
            .age,
        ],
        isBuiltIn: true, selectableFields: [["type"]])

    /// The entries of `data`, in base64.
    public var encodedData: [String: String] {
        get { json["data"]?.stringMap ?? [:] }
        set { json["data"] = JSONValue(newValue) }
    }

    public var type: String {
        get { json["type"]?.stringValue ?? "Opaque" }
        set { json["type"] = .string(newValue) }
    }
}
