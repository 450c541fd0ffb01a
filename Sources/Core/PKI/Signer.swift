public import APICore
import Crypto
import SwiftASN1
import X509

/// Signs with Ed25519 (RFC 8032): ClusterRevisions, access tokens, images and bundles, among others. Its description
/// does not reveal the key.
public struct Signer: Sendable, CustomStringConvertible {
    private let key: Certificate.PrivateKey

    /// Creates a key from the kernel's randomness.
    public init() { key = Certificate.PrivateKey(Curve25519.Signing.PrivateKey()) }

    /// Reads a key as written by ``pem``. Throws `badRequest` for anything but an Ed25519 key.
    public init(pem: PEM) throws(StatusError) {
        key = try pem.parse("the signing key") { try Certificate.PrivateKey(pemDocument: $0) }
        _ = try SignatureVerifier(key.publicKey)
    }

    /// The private key in PKCS #8, for a file that only its owner may read.
    public var pem: PEM {
        get throws(StatusError) { try PEM("the signing key", try key.serializeAsPEM()) }
    }

    /// The verifier of this key's signatures.
    public var verifier: SignatureVerifier {
        get throws(StatusError) { try SignatureVerifier(key.publicKey) }
    }

    /// Returns the signature of `bytes`: 64 bytes.
    public func sign(_ bytes: [UInt8]) throws(StatusError) -> [UInt8] {
        try StatusError.mapping("cannot sign", to: .internalError) {
            try key.sign(bytes: bytes, signatureAlgorithm: .ed25519).rawRepresentation
        }
    }

    public var description: String { "signing key" }
}

/// Verifies the signatures of a ``Signer``.
public struct SignatureVerifier: Sendable, Hashable {
    private let key: Certificate.PublicKey
    /// The SHA-256 of the public key in hexadecimal, which identifies the key beside a signature.
    public let keyID: String

    /// Reads a public key. Throws `badRequest` for anything but an Ed25519 key.
    public init(pem: PEM) throws(StatusError) {
        try self.init(pem.parse("the verification key") { try Certificate.PublicKey(pemDocument: $0) })
    }

    fileprivate init(_ key: Certificate.PublicKey) throws(StatusError) {
        guard Curve25519.Signing.PublicKey(key) != nil else {
            throw StatusError(.badRequest, "the key is of type \(key), but must be Ed25519")
        }
        self.key = key
        keyID = try key.digest()
    }

    /// The public key as a SubjectPublicKeyInfo.
    public var pem: PEM {
        get throws(StatusError) { try PEM("the verification key", try key.serializeAsPEM()) }
    }

    public func isValid(_ signature: [UInt8], for bytes: [UInt8]) -> Bool {
        key.isValidSignature(signature, for: bytes, signatureAlgorithm: .ed25519)
    }
}
