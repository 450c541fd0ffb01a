public import APICore
import Synchronization

/// A bearer token signed by a hub: a JSON Web Token (RFC 7519) with an Ed25519 signature (RFC 8037). It names its
/// bearer and expires by itself. Its description does not reveal it.
public struct AccessToken: Sendable, CustomStringConvertible {
    /// The claims of a token.
    public struct Claims: Sendable, Hashable {
        public var subject: String
        public var groups: [String]
        public var issued: Timestamp
        public var expires: Timestamp
        /// Distinguishes tokens, in the audit for example. Not a secret.
        public var id: String

        public init(subject: String, groups: [String], issued: Timestamp, expires: Timestamp, id: String) {
            self.subject = subject
            self.groups = groups
            self.issued = issued
            self.expires = expires
            self.id = id
        }
    }

    /// The maximum validity of a token. There is no revocation list.
    public static let longestValidity = Duration.seconds(86_400)
    static let issuer = "corbel"

    /// The token itself, to be shown only to the user who requested it.
    public let text: String

    public var description: String { "token …" }

    /// Creates a token and signs it.
    ///
    /// - Throws: `invalid` if the claims have no validity, or one that exceeds ``longestValidity``.
    public init(_ claims: Claims, by signer: Signer) throws(StatusError) {
        guard claims.expires > claims.issued, claims.expires - claims.issued <= Self.longestValidity else {
            throw StatusError(.invalid, "the validity of a token must be greater than zero and at most 24h")
        }
        let header: JSONValue = ["alg": "EdDSA", "typ": "JWT", "kid": .string(try signer.verifier.keyID)]
        let signed = Base64URL.encode(header.encoded) + "." + Base64URL.encode(claims.json.encoded)
        text = signed + "." + Base64URL.encode(try signer.sign(Array(signed.utf8)))
    }
}

/// Identifies the bearers of tokens. The claims of accepted tokens are cached, so that their signatures
/// are checked once.
public final class AccessTokenVerifier: Sendable {
    /// The maximum number of tokens in the cache.
    private static let cacheLimit = 4096

    private let verifier: SignatureVerifier
    private let accepted = Mutex<[String: AccessToken.Claims]>([:])

    public init(_ verifier: SignatureVerifier) { self.verifier = verifier }

    /// Returns whether a token has been accepted before, which shows without parsing it that it is one of this hub.
    public func knows(_ text: String) -> Bool { accepted.withLock { $0[text] != nil } }

    /// Returns the claims of a token.
    ///
    /// - Throws: `unauthorized` for anything but a token of this hub that is valid now.
    public func claims(of text: String, at now: Timestamp) throws(StatusError) -> AccessToken.Claims {
        if let known = accepted.withLock({ $0[text] }) { return try check(known, at: now) }
        guard let claims = verified(text) else {
            throw StatusError(.unauthorized, "the bearer token was not issued by this server")
        }
        _ = try check(claims, at: now)
        accepted.withLock { accepted in
            // The cache is rarely full, and clients that are still active are back in it at once.
            if accepted.count >= Self.cacheLimit { accepted.removeAll() }
            accepted[text] = claims
        }
        return claims
    }

    private func check(_ claims: AccessToken.Claims, at now: Timestamp) throws(StatusError) -> AccessToken.Claims {
        guard now < claims.expires else { throw StatusError(.unauthorized, "the bearer token has expired") }
        guard claims.issued <= now + JSONWebToken.tolerance else {
            throw StatusError(.unauthorized, "the bearer token is not valid yet")
        }
        return claims
    }

    /// Returns the claims of a token with a valid signature. The algorithm is this verifier's, whatever the token says.
    private func verified(_ text: String) -> AccessToken.Claims? {
        guard let token = JSONWebToken(text), token.header["alg"] == "EdDSA",
            token.header["kid"] == .string(verifier.keyID), verifier.isValid(token.signature, for: token.signed)
        else { return nil }
        return AccessToken.Claims(json: token.payload)
    }
}

extension AccessToken.Claims {
    fileprivate var json: JSONValue {
        [
            "iss": .string(AccessToken.issuer), "sub": .string(subject), "groups": JSONValue(groups),
            "iat": .integer(issued.microseconds / 1_000_000), "exp": .integer(expires.microseconds / 1_000_000),
            "jti": .string(id),
        ]
    }

    fileprivate init?(json: JSONValue) {
        guard json["iss"] == .string(AccessToken.issuer), let subject = json["sub"]?.stringValue, !subject.isEmpty,
            let groups = json["groups"]?.stringList, let issued = json["iat"]?.intValue,
            let expires = json["exp"]?.intValue, let id = json["jti"]?.stringValue
        else { return nil }
        self.init(
            subject: subject, groups: groups, issued: Timestamp(seconds: Int64(issued)),
            expires: Timestamp(seconds: Int64(expires)), id: id)
    }
}
