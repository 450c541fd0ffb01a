import APICore
import Crypto
import FoundationEssentials

/// The key that opens a hub's backups, and the secret values in its store. Its description does not reveal it.
public struct RecoveryKey: Sendable, CustomStringConvertible {
    /// Where a hub keeps it by default, relative to its data directory.
    public static let path = "pki/recovery.key"
    /// The name under which users download it.
    public static let fileName = "corbel-recovery.key"

    /// Opens backups. Its recipient is never shown, since that is all that it takes to forge a backup.
    public let identity: AgeIdentity
    /// Tells keys apart, and is not secret.
    public var id: String { values.id }
    /// Encrypts the secret values in the store.
    public let values: ValueCipher

    /// Uses an identity; by default, a new one.
    public init(_ identity: AgeIdentity = AgeIdentity()) {
        self.identity = identity
        values = ValueCipher(secret: Array(identity.key.rawRepresentation))
    }

    /// Reads ``text``, or a file of `age-keygen`.
    ///
    /// - Throws: `invalid`, naming `source`, if the bytes contain no key.
    public init(parsing bytes: [UInt8], from source: String) throws {
        guard let identity = AgeIdentity(String(repairing: bytes.filter { $0 < 0x80 })) else {
            throw StatusError(
                .invalid, "\(source): is not a recovery key, which has 74 characters and starts with AGE-SECRET-KEY-1")
        }
        self.init(identity)
    }

    /// The content of the key's file, which the program `age` reads too.
    public var text: String { "# Recovery key \(id) of a Corbel hub\n\(identity.secretText)\n" }

    public var description: String { "the recovery key \(id)" }
}
