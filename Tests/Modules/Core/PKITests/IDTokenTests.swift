import CorbelAPI
import Crypto
import CryptoExtras
import Testing

@testable import PKI

@Suite("ID tokens of an OpenID Connect provider")
struct IDTokenTests {
    private static let now = Timestamp(seconds: 1_800_000_000)
    private static let issuer = "https://id.example.com"
    private static let claims: JSONValue = [
        "iss": "https://id.example.com", "aud": "corbel", "sub": "ada", "nbf": 1_800_000_000, "exp": 1_800_000_600,
    ]
    private static let header: JSONValue = ["alg": "ES256", "kid": "one"]

    private let key = P256.Signing.PrivateKey()

    private var publicKey: JSONValue {
        let point = Array(key.publicKey.rawRepresentation)
        return [
            "kty": "EC", "crv": "P-256", "kid": "one", "x": Self.encoded(point.prefix(32)),
            "y": Self.encoded(point.suffix(32)),
        ]
    }

    private static func encoded(_ bytes: some Sequence<UInt8>) -> JSONValue { .string(Base64URL.encode(Array(bytes))) }

    private static func token<Signature: Sequence<UInt8>>(
        _ claims: JSONValue, _ header: JSONValue, signature: ([UInt8]) throws -> Signature
    ) rethrows -> String {
        let signed = Base64URL.encode(header.encoded) + "." + Base64URL.encode(claims.encoded)
        return signed + "." + Base64URL.encode(Array(try signature(Array(signed.utf8))))
    }

    private func token(_ claims: JSONValue = Self.claims, _ header: JSONValue = Self.header) throws -> String {
        try Self.token(claims, header) { try key.signature(for: $0).rawRepresentation }
    }

    /// Verifies a token with ``key``, or with another set of keys.
    private func verify(_ text: String, with keys: JSONValue? = nil, at now: Timestamp = Self.now) throws -> JSONValue {
        let keys = try JSONWebKeySet(json: ["keys": .array([keys ?? publicKey])])
        return try #require(JSONWebToken(text)).claims(from: Self.issuer, to: "corbel", signedWith: keys, at: now)
    }

    private func expectRefusal(
        _ text: String, _ reason: String, with keys: JSONValue? = nil, at now: Timestamp = Self.now
    ) {
        let error = #expect(throws: StatusError.self) { try verify(text, with: keys, at: now) }
        #expect(error?.reason == .unauthorized && error?.message.contains(reason) == true, "\(error?.message ?? "")")
    }

    @Test("A token is valid from its start to its expiry, give or take a minute")
    func toleratesClockSkew() throws {
        let text = try token()
        for second in [-60, 0, 600, 659] {
            #expect(try verify(text, at: Self.now + .seconds(second)) == Self.claims)
        }
        expectRefusal(text, "not valid yet", at: Self.now - .seconds(61))
        expectRefusal(text, "has expired: the hub's clock says 2027-01-15T08:11:00Z", at: Self.now + .seconds(660))
    }

    @Test(
        "Claims in all forms of the standard are accepted",
        arguments: [("aud", ["other", "corbel"]), ("exp", 1_800_000_000.5), ("exp", 1e300), ("nbf", nil)]
            as [(String, JSONValue?)])
    func acceptsStandardClaimForms(claim: String, value: JSONValue?) throws {
        var claims = Self.claims
        claims[claim] = value
        #expect(try verify(try token(claims)) == claims)
    }

    @Test(
        "Tokens of another issuer, for another client or without an expiry are refused",
        arguments: [
            ("iss", "https://id.example.com/", "not issued by https://id.example.com"), ("iss", nil, "not issued by"),
            ("aud", "other", "not for the client corbel"), ("aud", ["other"], "not for the client"),
            ("aud", nil, "not for the client"), ("exp", nil, "no expiry"), ("exp", "never", "no expiry"),
            ("nbf", "soon", "not valid yet"),
        ] as [(String, JSONValue?, String)])
    func rejectsWrongClaims(claim: String, value: JSONValue?, reason: String) throws {
        var claims = Self.claims
        claims[claim] = value
        expectRefusal(try token(claims), reason)
    }

    @Test("A token needs a signature of a known key, with the algorithm of the key")
    func rejectsForgedTokens() throws {
        let unknown = "not signed with a known key"
        for algorithm in ["none", "None", "HS256", "RS256", "ES384", ""] {
            let header: JSONValue = ["alg": .string(algorithm), "kid": "one"]
            expectRefusal(Self.token(Self.claims, header) { _ in [UInt8]() }, unknown)
            expectRefusal(try token(Self.claims, header), unknown)
        }
        // The public key as the secret of a message authentication code.
        let secret = SymmetricKey(data: Array(key.publicKey.pemRepresentation.utf8))
        let code = Self.token(Self.claims, ["alg": "HS256", "kid": "one"]) {
            HMAC<SHA256>.authenticationCode(for: $0, using: secret)
        }
        expectRefusal(code, unknown)
        let parts = try token().split(separator: ".")
        var claims = Self.claims
        claims["sub"] = "eve"
        expectRefusal("\(parts[0]).\(Base64URL.encode(claims.encoded)).\(parts[2])", unknown)
        expectRefusal("\(parts[0]).\(parts[1]).", unknown)
        // A token contains the two numbers of a signature, not their encoding in DER.
        let encoded = try Self.token(Self.claims, Self.header) { try key.signature(for: $0).derRepresentation }
        expectRefusal(encoded, unknown)
        expectRefusal(try IDTokenTests().token(), unknown)
    }

    @Test("A token is verified with the key that it names, or with any if it names none")
    func selectsKeyByID() throws {
        let keys = try JSONWebKeySet(json: ["keys": [publicKey]])
        let other = try token(Self.claims, ["alg": "ES256", "kid": "two"])
        expectRefusal(other, "not signed with a known key")
        let nameless = try token(Self.claims, ["alg": "ES256"])
        #expect(try verify(nameless) == Self.claims)
        let replaced = try IDTokenTests().token(Self.claims, ["alg": "ES256"])
        #expect([other, nameless, replaced].compactMap { JSONWebToken($0) }.map(keys.hasKey) == [false, true, false])
    }

    @Test("A token with critical headers is refused")
    func rejectsCriticalHeaders() throws {
        let header: JSONValue = ["alg": "ES256", "kid": "one", "crit": ["b64"], "b64": false]
        expectRefusal(try token(Self.claims, header), "extensions that are not supported")
    }

    @Test("RS256 is supported, with PKCS #1 padding only")
    func supportsRS256() throws {
        let key = try _RSA.Signing.PrivateKey(keySize: .bits2048)
        let numbers = try key.publicKey.getKeyPrimitives()
        let publicKey: JSONValue = [
            "kty": "RSA", "use": "sig", "alg": "RS256", "kid": "one", "n": Self.encoded(numbers.modulus),
            "e": Self.encoded(numbers.publicExponent),
        ]
        func token(_ padding: _RSA.Signing.Padding, _ algorithm: JSONValue) throws -> String {
            try Self.token(Self.claims, ["alg": algorithm, "kid": "one"]) {
                try key.signature(for: $0, padding: padding).rawRepresentation
            }
        }
        #expect(try verify(try token(.insecurePKCS1v1_5, "RS256"), with: publicKey) == Self.claims)
        expectRefusal(try token(.insecurePKCS1v1_5, "HS256"), "known key", with: publicKey)
        expectRefusal(try token(.PSS, "RS256"), "known key", with: publicKey)
    }

    @Test("Keys for other purposes and of other kinds are ignored, and a set needs one that remains")
    func ignoresUnusableKeys() throws {
        let others: [JSONValue] = [
            ["kty": "oct", "k": "c2VjcmV0"], ["kty": "RSA", "n": "AQAB", "e": "AQAB"], ["kty": "RSA"], "key",
            ["kty": "EC", "crv": "P-256", "x": "AA", "y": "AA"],
        ]
        var encryption = publicKey
        encryption["use"] = "enc"
        var algorithm = publicKey
        algorithm["alg"] = "ECDH-ES"
        for unusable: JSONValue in [.array(others + [encryption, algorithm]), [], "keys"] {
            let error = #expect(throws: StatusError.self) { try JSONWebKeySet(json: ["keys": unusable]) }
            #expect(error?.reason == .invalid)
        }
        _ = try JSONWebKeySet(json: ["keys": .array(others + [publicKey])])
    }

    @Test("Texts that are too long or no tokens are not parsed")
    func rejectsMalformedText() throws {
        var claims = Self.claims
        claims["groups"] = .string(String(repeating: "a", count: 13_000))
        #expect(try JSONWebToken(token(claims)) == nil)
        for text in ["", "a.b.c", "e30.e30", "e30.e30.e30.e30", "e30.e30.=", "e30.e30.AB", "e30.e30.\n", "e30.e3.e30"] {
            #expect(JSONWebToken(text) == nil, "\(text)")
        }
    }
}
