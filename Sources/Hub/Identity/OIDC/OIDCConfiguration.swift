import APIServer
public import CorbelAPI

/// How the hub recognises the users of an OpenID Connect provider. The options have the names, meanings and defaults
/// of kube-apiserver's.
public struct OIDCConfiguration: Sendable {
    let issuer: String
    let clientID: String
    /// The console's OAuth redirect URI; empty if the console offers no sign-in with the provider.
    let redirectURL: String
    /// The scopes that the console requests, separated by spaces.
    let scope: String
    /// Empty for a public client.
    var clientSecret = ""
    /// The file from which `clientSecret` is read at startup.
    public var clientSecretFile: String?
    /// The provider's CA bundle, as a PEM file; `nil` to trust the system's CAs.
    public var caFile: String?
    private let usernameClaim: String
    private let usernamePrefix: String
    private let groupsClaim: String
    let groupsPrefix: String
    /// The claims that tokens must have, with their values.
    private let requiredClaims: [String: String]

    /// - Parameters:
    ///   - usernamePrefix: `-` for none. If empty, the prefix is `ISSUER#`, or none for the claim `email`.
    ///   - groupsClaim: If empty, the provider's users are in no groups.
    ///   - requiredClaims: The claims that tokens must have, each as `CLAIM=VALUE`.
    ///   - redirectURL: The redirect URI that is registered with the provider. If empty, the console offers no sign-in
    ///     with the provider.
    ///   - extraScopes: The scopes that the console requests in addition to `openid`.
    /// - Throws: `invalid`, naming the invalid option.
    public init(
        issuerURL: String, clientID: String, usernameClaim: String = "sub", usernamePrefix: String = "",
        groupsClaim: String = "", groupsPrefix: String = "", requiredClaims: [String] = [], redirectURL: String = "",
        extraScopes: [String] = []
    ) throws(StatusError) {
        guard ServerURL(issuerURL)?.isHTTPS == true, !issuerURL.contains(where: { "?#".contains($0) }) else {
            throw StatusError(
                .invalid, "--oidc-issuer-url: \"\(issuerURL)\" must start with https://, and contain neither ? nor #")
        }
        for (option, prefix) in [("username", usernamePrefix), ("groups", groupsPrefix)]
        where ReservedNames.isReserved(prefix) {
            throw StatusError(.invalid, "--oidc-\(option)-prefix: \"\(prefix)\" is reserved for the hub")
        }
        var required: [String: String] = [:]
        for text in requiredClaims {
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else {
                throw StatusError(.invalid, "--oidc-required-claim: \"\(text)\" must be CLAIM=VALUE")
            }
            required[parts[0]] = parts[1]
        }
        self.requiredClaims = required
        let path = redirectURL.dropFirst("https://".count).drop { !"/?#@".contains($0) }
        let hasHost = redirectURL.hasPrefix("https://") && !redirectURL.hasPrefix("https:///")
        let callback = IdentityProvider.callbackPath(of: .default)
        guard redirectURL.isEmpty || hasHost && path == callback else {
            throw StatusError(.invalid, "--oidc-redirect-url: \"\(redirectURL)\" must be https://HOST:PORT\(callback)")
        }
        self.redirectURL = redirectURL
        scope = (["openid"] + extraScopes).joined(separator: " ")
        issuer = issuerURL
        self.clientID = clientID
        self.usernameClaim = usernameClaim
        self.groupsClaim = groupsClaim
        self.groupsPrefix = groupsPrefix
        switch usernamePrefix {
        case "-": self.usernamePrefix = ""
        case "": self.usernamePrefix = usernameClaim == "email" ? "" : issuerURL + "#"
        default: self.usernamePrefix = usernamePrefix
        }
    }

    /// Creates the configuration of a tenant's IdentityProvider, which the API has validated.
    init(_ provider: IdentityProvider, clientSecret: String) {
        issuer = provider.issuerURL
        clientID = provider.clientID
        self.clientSecret = clientSecret
        redirectURL = provider.redirectURL
        scope = (["openid"] + provider.extraScopes).joined(separator: " ")
        usernameClaim = provider.usernameClaim
        usernamePrefix = IdentityProvider.namePrefix
        groupsClaim = provider.groupsClaim
        groupsPrefix = IdentityProvider.namePrefix
        requiredClaims = provider.requiredClaims
    }

    /// Returns the user that the claims of a verified ID token describe. Groups with reserved names are left out.
    ///
    /// - Throws: `unauthorized` if a required claim is missing, or if the user name is missing, reserved or an
    ///   unverified email address.
    func user(_ claims: JSONValue) throws(StatusError) -> UserInfo {
        for (claim, value) in requiredClaims where claims[claim] != .string(value) {
            throw StatusError(.unauthorized, "the claim \"\(claim)\" of the ID token must be \"\(value)\"")
        }
        guard let username = claims[usernameClaim]?.stringValue, !username.isEmpty else {
            throw StatusError(
                .unauthorized,
                "the ID token does not name a user in its claim \"\(usernameClaim)\"; request a scope that includes it")
        }
        if usernameClaim == "email", let isVerified = claims["email_verified"], isVerified != true {
            throw StatusError(.unauthorized, "the identity provider has not verified the email address \(username)")
        }
        let name = usernamePrefix + username
        if let problem = ReservedNames.problem(user: name, groups: []) { throw StatusError(.unauthorized, problem) }
        let claimed = groupsClaim.isEmpty ? nil : claims[groupsClaim]
        let groups = claimed?.stringList ?? [claimed?.stringValue].compactMap(\.self)
        return UserInfo(
            bearer: name,
            groups: groups.filter { !$0.isEmpty }.map { groupsPrefix + $0 }.filter { !ReservedNames.isReserved($0) },
            tokenID: claims["jti"]?.stringValue)
    }
}
