import Crypto

/// Encrypts a stream in the age format. The file is ``header``, then the results of `update`, then that of `finish`.
public struct AgeEncryptor {
    /// The random key of this file, which opens no other.
    public let fileKey: [UInt8]
    public let header: [UInt8]
    private var payload: AgePayload

    public init(to recipient: AgeRecipient) throws {
        fileKey = SymmetricKey(size: .bits128).withUnsafeBytes { Array($0) }
        let nonce = SymmetricKey(size: .bits128).withUnsafeBytes { Array($0) }
        header = try AgeHeader.make(wrapping: fileKey, for: recipient) + nonce
        payload = AgePayload(fileKey: fileKey, nonce: nonce, isSealing: true)
    }

    public mutating func update(_ bytes: [UInt8]) throws -> [UInt8] { try payload.update(bytes) }

    public mutating func finish() throws -> [UInt8] { try payload.finish() }
}
