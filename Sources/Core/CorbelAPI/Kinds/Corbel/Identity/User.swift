/// A local user, who signs in with a password. The hash of the password is not part of the API.
public struct User: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "Who the user is, and whether the user may sign in.")
        public let displayName = Field<String>(
            "spec.displayName", "The user's full name.", .length(0...200), .omitEmpty)
        public let isDisabled = Field<Bool>(
            "spec.disabled", "Whether the user is refused. Disabling ends the sessions and suspends the API keys.",
            default: false)

        private let status = FieldSchema("status", "The state of the user's password.")
        public let passwordChanged = Field<Timestamp?>(
            "status.passwordChanged", "When the password was set. A user without a password cannot sign in.")
        public let hasSecondFactor = Field<Bool>(
            "status.secondFactor", "Whether signing in also needs a code from an authenticator app.", .omitEmpty)
        public let lastSignIn = Field<Timestamp?>("status.lastSignIn", "When the user last signed in.")
        public let failedAttempts = Field<Int>(
            "status.failedAttempts", "The number of wrong passwords since the last right one or the last lockout.",
            .counter, .omitEmpty)
        public let lockedUntil = Field<Timestamp?>(
            "status.lockedUntil", "Until when the password is refused, after too many wrong ones.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "User", plural: "users",
        schema: schema("A local user of a tenant, in the tenant's system namespace."),
        columns: [
            .init("DisplayName", field: fields.displayName), .init("Disabled", field: fields.isDisabled),
            .init("LockedUntil", field: fields.lockedUntil), .init("LastSignIn", field: fields.lastSignIn), .age,
        ])

    /// The name of the first administrator, a user of the tenant `default`.
    public static let administratorName = "admin"
    /// The allowed number of characters of a password.
    public static let passwordLength = 12...256

    /// Whether the password is refused because of too many wrong ones.
    public func isLocked(at now: Timestamp) -> Bool { self.lockedUntil.map { now < $0 } ?? false }
}
