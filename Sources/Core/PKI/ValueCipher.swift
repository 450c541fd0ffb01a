import APICore
import Crypto
import FoundationEssentials

/// Encrypts single values with AES-256-GCM. Each is bound to a name, and starts with the ID of its key.
public struct ValueCipher: Sendable, CustomStringConvertible {
    private static let marker = Array("corbel:aes-gcm:v1:".utf8)

    /// Tells keys apart, and is not secret.
    public let id: String
    private let key: [UInt8]
    private let prefix: [UInt8]

    /// Derives the key from a random secret with HKDF, so that the secret may have other uses.
    public init(secret: [UInt8]) {
        func derive(_ label: String) -> [UInt8] {
            AgeHeader.derive(secret, salt: [], label).withUnsafeBytes { Array($0) }
        }
        id = Array(derive("corbel.dev/key-id").prefix(6)).hexadecimal
        key = derive("corbel.dev/store")
        prefix = Self.marker + Array("\(id):".utf8)
    }

    public var description: String { "the key \(id)" }

    /// Whether any cipher has encrypted the bytes.
    public static func isEncrypted(_ bytes: [UInt8]) -> Bool { bytes.starts(with: marker) }

    /// Encrypts a value, so that it can be decrypted only under the same name.
    public func encrypt(_ value: [UInt8], named name: String) throws -> [UInt8] {
        let box = try AES.GCM.seal(value, using: SymmetricKey(data: key), authenticating: Array(name.utf8))
        return prefix + Array(box.combined ?? Data())
    }

    /// Returns `nil` unless this key has encrypted the bytes under this name, and they are undamaged.
    public func decrypt(_ bytes: [UInt8], named name: String) -> [UInt8]? {
        guard bytes.starts(with: prefix), let box = try? AES.GCM.SealedBox(combined: bytes.dropFirst(prefix.count))
        else { return nil }
        return try? Array(AES.GCM.open(box, using: SymmetricKey(data: key), authenticating: Array(name.utf8)))
    }

    /// Whether another key has encrypted the bytes.
    public func isForeign(_ bytes: [UInt8]) -> Bool { bytes.starts(with: Self.marker) && !bytes.starts(with: prefix) }
}
