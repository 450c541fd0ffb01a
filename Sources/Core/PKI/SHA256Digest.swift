import CorbelAPI
import Crypto

/// A SHA-256 digest (FIPS 180-4), computed at once or piece by piece.
public struct SHA256Digest: Sendable {
    private var state = SHA256()

    public init() {}

    public mutating func update(_ bytes: [UInt8]) { state.update(data: bytes) }

    /// The digest of all bytes so far: 64 lower-case hexadecimal digits.
    public var hexadecimal: String { state.finalize().withUnsafeBytes(\.hexadecimal) }

    /// The digest of `bytes`: 64 lower-case hexadecimal digits.
    public static func hexadecimal(of bytes: [UInt8]) -> String {
        SHA256.hash(data: bytes).withUnsafeBytes(\.hexadecimal)
    }
}
