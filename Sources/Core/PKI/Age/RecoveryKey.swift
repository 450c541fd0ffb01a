import APICore
import Crypto
import FoundationEssentials

/// The key that opens a hub's backups, and the secret values in its store. Its description does not reveal it.
public struct RecoveryKey: Sendable, CustomStringConvertible {
    /// Where a hub keeps it by default, relative to its data directory.
    public static let path = "pki/recovery.key"
    /// The name under which users download it.
    public static let fileName = "corbel-recovery.key"
    private static let marker = Array("corbel:aes-gcm:v1:".utf8)

    /// Opens backups. Its recipient is never shown, since that is all that it takes to forge a backup.
    public let identity: AgeIdentity
    /// Tells keys apart, and is not secret.
    public let id: String
    private let valueKey: [UInt8]
    private let prefix: [UInt8]

    /// Uses an identity; by default, a new one.
    public init(_ identity: AgeIdentity = AgeIdentity()) {
        func derive(_ label: String) -> [UInt8] {
            AgeHeader.derive(Array(identity.key.rawRepresentation), salt: [], label).withUnsafeBytes { Array($0) }
        }
        self.identity = identity
        id = Array(derive("corbel.dev/key-id").prefix(6)).hexadecimal
        valueKey = derive("corbel.dev/store")
        prefix = Self.marker + Array("\(id):".utf8)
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

    /// Encrypts a value with AES-256-GCM, so that it can be decrypted only under the same name.
    public func encrypt(_ value: [UInt8], named name: String) throws -> [UInt8] {
        let box = try AES.GCM.seal(value, using: SymmetricKey(data: valueKey), authenticating: Array(name.utf8))
        return prefix + Array(box.combined ?? Data())
    }

    /// Returns `nil` unless this key has encrypted the bytes under this name, and they are undamaged.
    public func decrypt(_ bytes: [UInt8], named name: String) -> [UInt8]? {
        guard bytes.starts(with: prefix), let box = try? AES.GCM.SealedBox(combined: bytes.dropFirst(prefix.count))
        else { return nil }
        return try? Array(AES.GCM.open(box, using: SymmetricKey(data: valueKey), authenticating: Array(name.utf8)))
    }

    /// Whether another recovery key has encrypted the bytes.
    public func isForeign(_ bytes: [UInt8]) -> Bool { bytes.starts(with: Self.marker) && !bytes.starts(with: prefix) }
}
