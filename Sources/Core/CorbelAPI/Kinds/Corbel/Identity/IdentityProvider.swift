/// The OpenID Connect provider of a tenant.
public struct IdentityProvider: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The provider, and the hub's client at it.", .required)
        public let issuerURL = Field<String>(
            "spec.issuerURL", "The provider's issuer, exactly as in its ID tokens.", .required, .length(1...2048),
            .url, .pattern("^https://[^\\s/@?#]+(/[^\\s?#]*)?$", "an https URL without credentials or a query"))
        public let clientID = Field<String>(
            "spec.clientID", "The ID of the client. Each tenant needs a client of its own.", .required,
            .length(1...512))
        public let secretName = Field<String?>(
            "spec.secretName",
            "A Secret in the same namespace with the entry `clientSecret`. A public client has none.", .length(1...253))
        public let redirectURL = Field<String>(
            "spec.redirectURL",
            "The console's redirect URI, as registered with the provider: `https://HOST:PORT/session/oidc/callback`, "
                + "followed by `/TENANT` for every tenant but `default`.", .required, .length(1...2048),
            .url, .pattern("^https://[^\\s/@?#]+/[^\\s?#]*$", "an https URL without credentials or a query"))
        public let extraScopes = Field<[String]>(
            "spec.extraScopes", "The scopes that the console requests in addition to `openid`.", .set, .count(0...32),
            .each(.length(1...256)), .omitEmpty)
        public let usernameClaim = Field<String>(
            "spec.usernameClaim", "The claim that names the user.", default: "sub", .length(1...256))
        public let groupsClaim = Field<String>(
            "spec.groupsClaim", "The claim that names the user's groups.", .length(0...256), .omitEmpty)
        public let requiredClaims = Field<[String: String]>(
            "spec.requiredClaims", "The claims that ID tokens must have, with their values.", .omitEmpty)
        public let caBundle = Field<String?>(
            "spec.caBundle", "The CAs to trust in place of the system's, as PEM.", .length(1...262_144))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "IdentityProvider", plural: "identityproviders",
        shortNames: ["idp"],
        schema: schema(
            "The OpenID Connect provider of a tenant. It is named `default`, in the tenant's system namespace."),
        hasStatus: false,
        columns: [.init("Issuer", field: fields.issuerURL), .init("Client", field: fields.clientID), .age])

    /// The name of a tenant's only IdentityProvider.
    public static let objectName = "default"
    /// The entry of the Secret that has the client secret.
    public static let secretEntry = "clientSecret"
    /// Precedes the provider's names of users and groups, so that none is that of a User or a Team.
    public static let namePrefix = "oidc:"

    /// Returns the console's path to which a tenant's provider redirects after a sign-in.
    ///
    /// With one path for all, a tenant's provider could forward a browser to the provider of another tenant, and the
    /// hub would pass it that one's authorization code (RFC 9700, section 4.4.2.2).
    public static func callbackPath(of tenant: TenantName) -> String {
        "/session/oidc/callback" + (tenant == .default ? "" : "/\(tenant)")
    }
}
