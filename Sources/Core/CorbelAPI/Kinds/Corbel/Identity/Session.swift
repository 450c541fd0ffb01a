/// A sign-in of a user. Only the hub creates these objects, and deleting one ends the session.
public struct Session: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "Who signed in, how, and from where.", .required)
        public let user = Field<String>("spec.user", "The name of the user, without the tenant's prefix.", .required)
        public let userUID = Field<String>("spec.userUID", "The UID of the User, for a local user.", .omitEmpty)
        public let issuer = Field<String>(
            "spec.issuer", "The identity provider that the user signed in with; absent for a password.", .omitEmpty)
        public let providerUID = Field<String>(
            "spec.providerUID", "The UID of its IdentityProvider, if it has one.", .omitEmpty)
        public let providerGroups = Field<[String]>(
            "spec.providerGroups", "The groups that the identity provider named at the sign-in.", .omitEmpty)
        public let cluster = Field<String>(
            "spec.cluster", "For the token of a kubeconfig: the only cluster that it reaches, as PROJECT/NAME.",
            .omitEmpty)
        public let isReadOnly = Field<Bool>(
            "spec.readOnly", "Whether that token has at most the role view in the cluster.", .omitEmpty)
        public let source = Field<String>("spec.source", "The address that the sign-in came from.", .omitEmpty)
        public let userAgent = Field<String>("spec.userAgent", "The client that signed in.", .omitEmpty)
        public let expires = Field<Timestamp?>("spec.expires", "When the session ends at the latest.", .required)

        private let status = FieldSchema("status", "How the session has been used.")
        public let lastUsed = Field<Timestamp?>(
            "status.lastUsed", "When the session was last used, within five minutes.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "Session", plural: "sessions",
        schema: schema("A sign-in to the console or with `corbel login`. Deleting it ends the session."),
        columns: [
            .init("User", field: fields.user), .init("Source", field: fields.source),
            .init("Expires", field: fields.expires), .init("LastUsed", field: fields.lastUsed), .age,
        ], selectableFields: [["spec", "user"]])

    /// The time after the sign-in at which a session ends.
    public static let lifetime = Duration.seconds(12 * 3600)
    /// The time without a request after which a session ends, unless it is that of a kubeconfig.
    public static let idleTimeout = Duration.seconds(2 * 3600)
}
