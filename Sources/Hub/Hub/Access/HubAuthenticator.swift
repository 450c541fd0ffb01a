import APIServer
import CorbelAPI
import Effects
import HTTPServer
import HostRegistration
import Identity
import PKI

/// Authenticates users by their client certificates, API keys, sessions and ID tokens, and by the bearer tokens
/// that the hub has signed.
struct HubAuthenticator: Authenticator {
    let certificates: ClientCertificates
    let tokens: AccessTokenVerifier
    let identities: IdentityService
    let time: any TimeSource

    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo {
        if let certificate { return try certificates.user(of: certificate, at: time.now) }
        if let bearerToken { return try await user(ofToken: bearerToken) }
        return .anonymous
    }

    /// Returns the user of a token that is presented for another purpose than to reach a cluster.
    func unscopedUser(ofToken text: String) async throws -> UserInfo {
        let user = try await user(ofToken: text)
        guard user.scope == nil else { throw StatusError(.unauthorized, "the token is valid only for its cluster") }
        return user
    }

    private func user(ofToken text: String) async throws -> UserInfo {
        if !tokens.knows(text), let user = try await identities.user(ofToken: text) { return user }
        let claims = try tokens.claims(of: text, at: time.now)
        return UserInfo(bearer: claims.subject, groups: claims.groups, tokenID: claims.id)
    }
}
