public import APICore
import Crypto
import CryptoExtras

/// The public keys of an identity provider (a JSON Web Key Set, RFC 7517), for signatures with RS256 and ES256.
public struct JSONWebKeySet: Sendable {
    private let keys: [JSONWebKey]

    /// Reads a set. Keys for other purposes or algorithms are ignored, as the standard recommends.
    ///
    /// - Throws: `invalid` if no key remains.
    public init(json: JSONValue) throws(StatusError) {
        keys = (json["keys"]?.arrayValue ?? []).compactMap(JSONWebKey.init)
        guard !keys.isEmpty else {
            throw StatusError(.invalid, "the key set has no key for RS256 (RSA with at least 2048 bits) or ES256")
        }
    }

    /// Whether the set has the key that a token names or, if it names none, the one that has signed it.
    public func hasKey(of token: JSONWebToken) -> Bool {
        token.header["kid"] == nil ? verify(token) : keys.contains { $0.isNamed(by: token) }
    }

    public func verify(_ token: JSONWebToken) -> Bool {
        keys.contains { $0.isNamed(by: token) && $0.verify(token) }
    }
}

/// A key, which determines the algorithm of its signatures, whatever a token says.
private struct JSONWebKey: Sendable {
    private enum Material: Sendable {
        case rsa(_RSA.Signing.PublicKey)
        case p256(P256.Signing.PublicKey)
    }

    private let id: JSONValue?
    private let algorithm: JSONValue
    private let material: Material

    /// Reads a key; `nil` if it cannot verify tokens.
    init?(_ json: JSONValue) {
        id = json["kid"]
        func bytes(_ field: String) -> [UInt8] {
            json[field]?.stringValue.flatMap { Base64URL.decode($0[...]) } ?? []
        }
        if json["kty"] == "RSA", let key = try? _RSA.Signing.PublicKey(n: bytes("n"), e: bytes("e")) {
            algorithm = "RS256"
            material = .rsa(key)
        } else if json["kty"] == "EC", json["crv"] == "P-256",
            let key = try? P256.Signing.PublicKey(rawRepresentation: bytes("x") + bytes("y"))
        {
            algorithm = "ES256"
            material = .p256(key)
        } else {
            return nil
        }
        guard json["use"] ?? "sig" == "sig", json["alg"] ?? algorithm == algorithm else { return nil }
    }

    func isNamed(by token: JSONWebToken) -> Bool { token.header["kid"] == nil || token.header["kid"] == id }

    func verify(_ token: JSONWebToken) -> Bool {
        guard token.header["alg"] == algorithm else { return false }
        switch material {
        case .rsa(let key):
            return key.isValidSignature(
                _RSA.Signing.RSASignature(rawRepresentation: token.signature), for: token.signed,
                padding: .insecurePKCS1v1_5)
        case .p256(let key):
            guard let signature = try? P256.Signing.ECDSASignature(rawRepresentation: token.signature) else {
                return false
            }
            return key.isValidSignature(signature, for: token.signed)
        }
    }
}
