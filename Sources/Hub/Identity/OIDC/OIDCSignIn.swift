import CorbelAPI
import Effects
import PKI

/// Signs console users in through their OpenID Connect provider, using the authorization code flow (OpenID Connect Core
/// 1.0, section 3.1) with PKCE (RFC 7636).
///
/// The browser holds all state of a sign-in, so any hub that shares the store can handle the callback.
struct OIDCSignIn: Sendable {
    /// What to do about the errors that providers report (RFC 6749, sections 4.1.2.1 and 5.2).
    private static let remedies = [
        "access_denied": "an administrator of the provider can give you access",
        "invalid_client": "--oidc-client-id and --oidc-client-secret-file, or the IdentityProvider's clientID and "
            + "Secret, must be those of the client at the provider",
        "invalid_grant": "sign in again",
        "invalid_scope": "the client at the provider must allow openid and each --oidc-extra-scope or extraScopes",
        "unauthorized_client": "the client at the provider must allow the authorization code flow",
    ]

    private let provider: OIDCProvider
    private let random: any RandomSource

    /// Returns `nil` if no redirect URL is configured.
    init?(_ provider: OIDCProvider, random: any RandomSource) {
        if provider.configuration.redirectURL.isEmpty { return nil }
        self.provider = provider
        self.random = random
    }

    private var configuration: OIDCConfiguration { provider.configuration }

    /// The name of the provider, as its users know it.
    var name: String { String(configuration.issuer.dropFirst("https://".count)) }

    /// Returns the URL of the provider's page, and a secret that the browser stores until the callback.
    func start() async throws -> (address: String, secret: String) {
        let endpoint = try await provider.endpoint("authorization_endpoint")
        let secret = SignInSecret(random: random)
        let query = FormEncoding.encode([
            ("response_type", "code"), ("client_id", configuration.clientID),
            ("redirect_uri", configuration.redirectURL), ("scope", configuration.scope), ("state", secret.state),
            ("nonce", secret.nonce), ("code_challenge", secret.challenge), ("code_challenge_method", "S256"),
        ])
        return (endpoint + (endpoint.contains("?") ? "&" : "?") + query, secret.verifier)
    }

    /// Returns the user's ID token, given the query parameters of the callback and the browser's secret.
    func complete(_ query: [(name: String, value: String)], secret: String) async throws -> String {
        func parameter(_ name: String) -> String? { query.first { $0.name == name }?.value }
        guard let secret = SignInSecret(verifier: secret), parameter("state") == secret.state else {
            throw StatusError(
                .badRequest,
                "it expired, was superseded, or started in another browser or at another hub address; "
                    + "sign in again")
        }
        if let error = parameter("error") { throw Self.providerError(error, parameter("error_description")) }
        let text = try await idToken(for: parameter("code") ?? "", secret)
        guard let token = JSONWebToken(text), try await provider.claims(of: token)["nonce"] == .string(secret.nonce)
        else { throw StatusError(.unauthorized, "the ID token does not belong to this sign-in; sign in again") }
        return text
    }

    /// Exchanges an authorization code for the user's ID token.
    private func idToken(for code: String, _ secret: SignInSecret) async throws -> String {
        var form: [(name: String, value: String)] = [
            ("grant_type", "authorization_code"), ("code", code), ("redirect_uri", configuration.redirectURL),
            ("code_verifier", secret.verifier),
        ]
        var headers = [HTTPRequest.Header("Content-Type", "application/x-www-form-urlencoded")]
        if configuration.clientSecret.isEmpty {
            form.append(("client_id", configuration.clientID))
        } else {
            let credentials = [configuration.clientID, configuration.clientSecret].map(PercentEncoding.encode)
            headers.append(
                .init("Authorization", "Basic " + Base64.encode(Array(credentials.joined(separator: ":").utf8))))
        }
        let endpoint = try await provider.endpoint("token_endpoint")
        let response = try await provider.send(
            HTTPRequest("POST", endpoint, headers: headers, body: Array(FormEncoding.encode(form).utf8)))
        let body = try? JSONValue(parsing: response.body)
        if response.status == 200, let token = body?["id_token"]?.stringValue { return token }
        guard let error = body?["error"]?.stringValue else {
            throw StatusError(
                .serviceUnavailable, "\(endpoint) returned status \(response.status) without an ID token")
        }
        throw Self.providerError(error, body?["error_description"]?.stringValue)
    }

    private static func providerError(_ error: String, _ description: String?) -> StatusError {
        let details = [description.map { String($0.prefix(300)) }, remedies[error]].compactMap(\.self)
        return StatusError(
            .forbidden, (["the provider reports \"\(error.prefix(100))\""] + details).joined(separator: "; "))
    }
}
