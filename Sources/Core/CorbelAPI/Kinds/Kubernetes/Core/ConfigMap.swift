/// Non-confidential data (core/v1 ConfigMap).
public struct ConfigMap: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.core, version: "v1", kind: "ConfigMap", plural: "configmaps", shortNames: ["cm"],
        schema: .object(
            "A small amount of data that is not confidential.",
            [
                "data": .strings("The entries."),
                "binaryData": .strings("Binary entries, encoded in base64."),
                "immutable": .boolean("Whether the entries cannot be updated."),
            ]), hasStatus: false,
        columns: [
            .init("Data", "integer", .count(["data"])), .age,
        ], isBuiltIn: true)

    public var data: [String: String] {
        get { json["data"]?.stringMap ?? [:] }
        set { json["data"] = JSONValue(newValue) }
    }
}
