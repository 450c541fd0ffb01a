import ArgumentParser
import CorbelAPI
import Hub
import Identity

/// The options for an OpenID Connect provider, with the names, meanings and defaults of kube-apiserver's.
struct OIDCOptions: ParsableArguments {
    @Option(
        name: .customLong("oidc-issuer-url"),
        help: ArgumentHelp("An OpenID Connect provider whose users may sign in with its ID tokens.", valueName: "url"))
    var issuerURL = ""

    @Option(
        name: .customLong("oidc-client-id"),
        help: ArgumentHelp("The client that the ID tokens must be issued to.", valueName: "id"))
    var clientID = ""

    @Option(
        name: .customLong("oidc-username-claim"),
        help: ArgumentHelp("The claim that contains the name of the user.", valueName: "claim"))
    var usernameClaim = "sub"

    @Option(
        name: .customLong("oidc-username-prefix"),
        help: ArgumentHelp(
            """
            A prefix for the names of users, or - for none. (default: none for the claim email, otherwise the issuer's \
            URL and #)
            """, valueName: "prefix"))
    var usernamePrefix = ""

    @Option(
        name: .customLong("oidc-groups-claim"),
        help: ArgumentHelp("The claim that contains the user's groups: a string or a list.", valueName: "claim"))
    var groupsClaim = ""

    @Option(
        name: .customLong("oidc-groups-prefix"),
        help: ArgumentHelp("A prefix for the names of groups.", valueName: "prefix"))
    var groupsPrefix = ""

    @Option(
        name: .customLong("oidc-required-claim"),
        help: ArgumentHelp(
            "A claim that ID tokens must have, and its value. May be repeated.", valueName: "claim=value"))
    var requiredClaims: [String] = []

    @Option(
        name: .customLong("oidc-ca-file"),
        help: ArgumentHelp(
            "A PEM file with the CAs of the provider. (default: those of the system)",
            valueName: "file"),
        completion: .file())
    var caFile: String?

    @Option(
        name: .customLong("oidc-redirect-url"),
        help: ArgumentHelp(
            """
            The address at which the provider returns users to the console, as registered for the client: \
            https://HOST:PORT/session/oidc/callback. (default: no single sign-on in the console)
            """, valueName: "url"))
    var redirectURL = ""

    @Option(
        name: .customLong("oidc-client-secret-file"),
        help: ArgumentHelp("A file with the secret of the client, if it has one, for the console.", valueName: "file"),
        completion: .file())
    var clientSecretFile: String?

    @Option(
        name: .customLong("oidc-extra-scope"),
        help: ArgumentHelp(
            "A scope that the console requests in addition to openid, such as email. May be repeated.",
            valueName: "scope"))
    var extraScopes: [String] = []

    func validate() throws {
        guard issuerURL.isEmpty == clientID.isEmpty else {
            throw ValidationError("--oidc-issuer-url and --oidc-client-id: each requires the other")
        }
        guard redirectURL.isEmpty || !issuerURL.isEmpty else {
            throw ValidationError("--oidc-redirect-url: requires --oidc-issuer-url")
        }
        guard !redirectURL.isEmpty || clientSecretFile == nil && extraScopes.isEmpty else {
            throw ValidationError("--oidc-client-secret-file and --oidc-extra-scope: require --oidc-redirect-url")
        }
        do { _ = try parsed } catch { throw ValidationError(error.message) }
    }

    /// Returns the configuration with absolute paths; `nil` if there is no provider.
    func configuration(in context: CommandContext) throws -> OIDCConfiguration? {
        var configuration = try parsed
        configuration?.clientSecretFile = clientSecretFile.map { context.absolute($0) }
        configuration?.caFile = caFile.map { context.absolute($0) }
        return configuration
    }

    private var parsed: OIDCConfiguration? {
        get throws(StatusError) {
            if issuerURL.isEmpty { return nil }
            return try OIDCConfiguration(
                issuerURL: issuerURL, clientID: clientID, usernameClaim: usernameClaim, usernamePrefix: usernamePrefix,
                groupsClaim: groupsClaim, groupsPrefix: groupsPrefix, requiredClaims: requiredClaims,
                redirectURL: redirectURL, extraScopes: extraScopes)
        }
    }
}
