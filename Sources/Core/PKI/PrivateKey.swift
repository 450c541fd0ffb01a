public import APICore
import Crypto
import Digests
import SwiftASN1
import X509

/// A private key for TLS: P-256 if it is created here, and of any kind that ``KeyType`` allows if it is read.
///
/// Its description does not reveal the key.
public struct PrivateKey: Sendable, CustomStringConvertible {
    let key: Certificate.PrivateKey

    /// Creates a key from the kernel's randomness.
    public init() { key = Certificate.PrivateKey(P256.Signing.PrivateKey()) }

    init(_ key: Certificate.PrivateKey) { self.key = key }

    /// Reads a key in PKCS #8, SEC 1 or PKCS #1.
    public init(pem: PEM) throws(StatusError) {
        key = try pem.parse("the private key") { try Certificate.PrivateKey(pemDocument: $0) }
        _ = try KeyType(of: key.publicKey, in: "the private key")
    }

    /// The key in PKCS #8.
    public var pem: PEM {
        get throws(StatusError) { try PEM("the private key", try key.serializeAsPEM()) }
    }

    /// The public key as a SubjectPublicKeyInfo.
    public var publicKey: PEM {
        get throws(StatusError) { try PEM("the public key", try key.publicKey.serializeAsPEM()) }
    }

    /// The SHA-256 of the public key (its SubjectPublicKeyInfo) in hexadecimal, by which a holder is recognised.
    public var publicKeyDigest: String {
        get throws(StatusError) { try key.publicKey.digest() }
    }

    public var description: String { "private key" }
}

extension Certificate.PublicKey {
    func digest() throws(StatusError) -> String {
        try StatusError.mapping("cannot write the public key", to: .internalError) {
            SHA256Digest.hexadecimal(of: try serializeAsPEM().derBytes)
        }
    }
}
