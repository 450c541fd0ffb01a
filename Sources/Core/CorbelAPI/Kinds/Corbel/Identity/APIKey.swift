/// A bearer token that acts as a local user. Only the hub creates these objects, and deleting one revokes its token.
public struct APIKey: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "Whose key it is, and how long it is valid.", .required)
        public let user = Field<String>("spec.user", "The name of the User.", .required)
        public let userUID = Field<String>("spec.userUID", "The UID of the User.", .required)
        public let purpose = Field<String>("spec.purpose", "What the key is used for.", .length(0...200), .omitEmpty)
        public let expires = Field<Timestamp?>("spec.expires", "When the key expires.", .required)

        private let status = FieldSchema("status", "How the key has been used.")
        public let lastUsed = Field<Timestamp?>("status.lastUsed", "When the key was last used, within five minutes.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "APIKey", plural: "apikeys",
        schema: schema("A bearer token of a User. `corbel api-key create` creates it, and deleting it revokes it."),
        columns: [
            .init("User", field: fields.user), .init("Purpose", field: fields.purpose),
            .init("Expires", field: fields.expires), .init("LastUsed", field: fields.lastUsed), .age,
        ], selectableFields: [["spec", "user"]])

    /// How long a key is valid unless its creator says otherwise.
    public static let defaultValidity = Duration.seconds(90 * 86400)
    public static let longestValidity = Duration.seconds(365 * 86400)
}
