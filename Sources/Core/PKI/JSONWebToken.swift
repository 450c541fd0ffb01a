public import APICore
import Crypto
import CryptoExtras

/// A JSON Web Token in compact form (RFC 7519). Nothing in it can be trusted until its signature is verified.
public struct JSONWebToken: Sendable {
    /// The maximum length of a token. A user's groups may take up most of it.
    private static let lengthLimit = 16 << 10
    /// The allowed difference between the clocks of the servers that create and verify tokens.
    static let tolerance = Duration.seconds(60)

    let header: JSONValue
    let payload: JSONValue
    /// The part of the text that is signed.
    let signed: [UInt8]
    let signature: [UInt8]

    /// Parses a token. Returns `nil` if the text is too long or has another format.
    public init?(_ text: String) {
        guard text.utf8.count <= Self.lengthLimit else { return nil }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let header = Self.json(parts[0]), let payload = Self.json(parts[1]),
            let signature = Base64URL.decode(parts[2])
        else { return nil }
        self.header = header
        self.payload = payload
        self.signature = signature
        signed = Array("\(parts[0]).\(parts[1])".utf8)
    }

    private static func json(_ text: Substring) -> JSONValue? {
        Base64URL.decode(text).flatMap { try? JSONValue(parsing: $0) }
    }

    /// The issuer according to the token itself, by which its verifier is chosen.
    public var claimedIssuer: String? { payload["iss"]?.stringValue }

    /// The client that has requested the token (`azp`), according to the token itself.
    public var claimedParty: String? { payload["azp"]?.stringValue }

    /// The clients that the token is for, according to the token itself.
    public var claimedAudiences: [String] {
        (payload["aud"]?.arrayValue ?? [payload["aud"] ?? .null]).compactMap(\.stringValue)
    }
}

extension JSONWebToken {
    /// Returns a token with these claims, signed with RS256; `nil` unless `key` is an RSA key of at least 2048 bits.
    public static func sign(_ claims: JSONValue, with key: PEM) -> String? {
        let header: JSONValue = ["alg": "RS256", "typ": "JWT"]
        let text = Base64URL.encode(header.encoded) + "." + Base64URL.encode(claims.encoded)
        let signature = try? _RSA.Signing.PrivateKey(pemRepresentation: key.text)
            .signature(for: SHA256.hash(data: Array(text.utf8)), padding: .insecurePKCS1v1_5)
        return signature?.withUnsafeBytes { text + "." + Base64URL.encode(Array($0)) }
    }

    /// Verifies an ID token (OpenID Connect Core 1.0, section 3.1.3.7), and returns its claims.
    ///
    /// - Throws: `unauthorized` unless `issuer` issued the token to the client `audience`, one of `keys` signed it, and
    ///   it is valid now.
    public func claims(
        from issuer: String, to audience: String, signedWith keys: JSONWebKeySet, at now: Timestamp
    ) throws(StatusError) -> JSONValue {
        func unauthorized(_ problem: String) -> StatusError { StatusError(.unauthorized, "the ID token \(problem)") }
        guard payload["iss"] == .string(issuer) else { throw unauthorized("was not issued by \(issuer)") }
        // As in kube-apiserver, another client (`azp`) may have requested the token for this one.
        guard claimedAudiences.contains(audience) else { throw unauthorized("is not for the client \(audience)") }
        // Seconds as floating-point numbers, because a token may contain fractions, and numbers of any size.
        let time = (now - Timestamp(seconds: 0)) / .seconds(1)
        let tolerance = Self.tolerance / .seconds(1)
        guard let expiry = payload["exp"]?.doubleValue else { throw unauthorized("has no expiry time") }
        guard time < expiry + tolerance else { throw unauthorized("has expired: the hub's clock says \(now)") }
        let start = payload["nbf"].map { $0.doubleValue ?? .infinity } ?? 0
        guard start <= time + tolerance else { throw unauthorized("is not valid yet: the hub's clock says \(now)") }
        guard header["crit"] == nil else { throw unauthorized("requires extensions that are not supported") }
        guard keys.verify(self) else { throw unauthorized("is not signed with a known key of \(issuer)") }
        return payload
    }
}
