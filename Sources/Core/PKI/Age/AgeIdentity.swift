import Crypto
import FoundationEssentials

/// A private X25519 key of the age format (https://age-encryption.org/v1). Its description does not reveal it.
public struct AgeIdentity: Sendable, CustomStringConvertible {
    private static let prefix = "age-secret-key-"

    let key: Curve25519.KeyAgreement.PrivateKey

    /// Creates a key from the kernel's randomness.
    public init() { key = Curve25519.KeyAgreement.PrivateKey() }

    /// Reads the first key in a file that `age-keygen` has written; `nil` if there is none.
    public init?(_ text: String) {
        let keys = text.split(whereSeparator: \.isWhitespace).compactMap {
            Bech32.decode($0.lowercased(), prefix: Self.prefix)
        }
        guard let bytes = keys.first, let key = try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: bytes)
        else { return nil }
        self.key = key
    }

    /// The key as `AGE-SECRET-KEY-1…`.
    public var secretText: String { Bech32.encode(Array(key.rawRepresentation), prefix: Self.prefix).uppercased() }

    public var recipient: AgeRecipient { AgeRecipient(bytes: Array(key.publicKey.rawRepresentation)) }

    public var description: String { "the private key of \(recipient)" }
}

/// The public key of an ``AgeIdentity``.
public struct AgeRecipient: Sendable, Hashable, LosslessStringConvertible {
    let bytes: [UInt8]

    init(bytes: [UInt8]) { self.bytes = bytes }

    /// Reads `age1…`; `nil` if the length or the checksum is wrong.
    public init?(_ text: String) {
        guard let bytes = Bech32.decode(text, prefix: "age"), bytes.count == 32 else { return nil }
        self.bytes = bytes
    }

    public var description: String { Bech32.encode(bytes, prefix: "age") }
}

/// What opens a file in the age format.
public enum AgeKey: Sendable {
    /// Opens every file that was encrypted to its recipient.
    case identity(AgeIdentity)
    /// Opens one file: ``AgeEncryptor/fileKey``.
    case fileKey([UInt8])
}
