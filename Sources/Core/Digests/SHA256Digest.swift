import APICore
import Crypto

/// A SHA-256 digest (FIPS 180-4), computed at once or incrementally.
///
/// Short content can be recovered from its digest by brute force, so hash a secret only together with a random salt.
public struct SHA256Digest: Sendable {
    private var state = SHA256()

    public init() {}

    public mutating func update(_ bytes: [UInt8]) { state.update(data: bytes) }

    /// The digest of all bytes so far, as 64 lower-case hexadecimal digits.
    public var hexadecimal: String { state.finalize().withUnsafeBytes(\.hexadecimal) }

    /// The digest of all bytes so far in the notation of OCI: `sha256:` followed by ``hexadecimal``.
    public var prefixed: String { "sha256:" + hexadecimal }

    /// Returns the digest of `bytes` as 64 lower-case hexadecimal digits.
    public static func hexadecimal(of bytes: [UInt8]) -> String {
        SHA256.hash(data: bytes).withUnsafeBytes(\.hexadecimal)
    }

    /// Returns the 32 bytes of the digest of `bytes`.
    public static func bytes(of bytes: [UInt8]) -> [UInt8] { SHA256.hash(data: bytes).withUnsafeBytes { Array($0) } }

    /// Returns the 32 bytes of the HMAC-SHA-256 of `bytes` (RFC 2104).
    public static func hmac(of bytes: [UInt8], key: [UInt8]) -> [UInt8] {
        HMAC<SHA256>.authenticationCode(for: bytes, using: SymmetricKey(data: key)).withUnsafeBytes { Array($0) }
    }

    /// Returns the digest of `bytes` in the notation of OCI: `sha256:` followed by 64 hexadecimal digits.
    public static func prefixed(of bytes: [UInt8]) -> String { "sha256:" + hexadecimal(of: bytes) }
}
