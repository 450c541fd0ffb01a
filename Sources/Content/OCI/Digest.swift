import APICore
import Digests

/// The address of a blob or a manifest: `sha256:` and 64 lower-case hexadecimal digits (OCI image specification,
/// "Digests"). It is safe to use in a file name.
public struct Digest: Sendable, Hashable, Comparable, LosslessStringConvertible {
    public let description: String

    /// Returns `nil` if `text` is not a SHA-256 digest.
    public init?(_ text: String) {
        guard ImageDigest.isValid(text) else { return nil }
        description = text
    }

    /// Creates the digest of `bytes`.
    public init(of bytes: [UInt8]) { description = SHA256Digest.prefixed(of: bytes) }

    /// The digits without the algorithm.
    public var hexadecimal: String { String(description.dropFirst("sha256:".count)) }

    public static func < (left: Digest, right: Digest) -> Bool { left.description < right.description }
}
