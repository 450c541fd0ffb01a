public import CorbelAPI

// What the console and the CLI share to set up single sign-on.
extension IdentityProvider {
    /// The Secret in which they store a client secret.
    public static let defaultSecretName = "identity-provider"

    /// Creates the provider of a tenant, without settings.
    public init(of tenant: TenantName) { self.init(namespace: tenant.systemNamespace, name: Self.objectName) }

    /// Replaces the required claims by those given as `claim=value`.
    ///
    /// - Throws: `invalid` for any other text.
    public mutating func requireClaims(_ texts: [String]) throws {
        var claims: [String: String] = [:]
        for text in texts {
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else {
                let problem = FieldError.invalid("spec.requiredClaims", .string(text), "must have the form claim=value")
                throw StatusError.invalid(groupKind, name, [problem])
            }
            claims[parts[0]] = parts[1]
        }
        self.requiredClaims = claims
    }
}
