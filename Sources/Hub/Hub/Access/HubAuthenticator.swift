import APIServer
import CorbelAPI
import Effects
import HTTPServer
import HostRegistration
import PKI

/// Authenticates users by their client certificates, and by the bearer tokens that the hub or its OpenID Connect
/// provider has signed.
struct HubAuthenticator: Authenticator {
    let certificates: ClientCertificates
    let tokens: AccessTokenVerifier
    /// `nil` if no provider is configured.
    let provider: OIDCProvider?
    let time: any TimeSource

    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo {
        if let certificate { return try certificates.user(of: certificate, at: time.now) }
        if let bearerToken { return try await user(ofToken: bearerToken) }
        return .anonymous
    }

    func user(ofToken text: String) async throws -> UserInfo {
        if let provider, let token = JSONWebToken(text), provider.isIssuer(of: token) {
            return try await provider.user(of: token)
        }
        let claims = try tokens.claims(of: text, at: time.now)
        return UserInfo(bearer: claims.subject, groups: claims.groups, tokenID: claims.id)
    }
}

extension UserInfo {
    /// Creates the user that a verified token identifies. `tokenID` appears in the audit log.
    init(bearer name: String, groups: [String], tokenID: String?) {
        self.init(
            name: name, groups: groups.filter { $0 != Self.authenticatedGroup } + [Self.authenticatedGroup],
            extra: tokenID.map { ["authentication.kubernetes.io/credential-id": ["JTI=\($0)"]] } ?? [:])
    }
}
