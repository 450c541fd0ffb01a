import APICore
import Digests
public import Effects

/// A token that a host registers with: `<id>.<secret>`, six and sixteen lower-case letters and digits, in the format
/// of Kubernetes' bootstrap tokens. The secret has 82 bits of entropy.
///
/// The id names the RegistrationToken and is not secret. Of the secret, only ``secretDigest`` is ever stored.
public struct RegistrationSecret: Sendable, CustomStringConvertible {
    public let id: String
    private let secret: String

    private static let alphabet = Array("abcdefghijklmnopqrstuvwxyz0123456789".utf8)

    /// Creates a token.
    public init(from random: some RandomSource) {
        id = Self.word(6, from: random)
        secret = Self.word(16, from: random)
    }

    /// Parses a token; `nil` if the text has another format.
    public init?(_ text: String) {
        let bytes = Array(text.utf8)
        guard bytes.count == 23, bytes[6] == UInt8(ascii: "."),
            bytes.enumerated().allSatisfy({ $0 == 6 || Self.alphabet.contains($1) })
        else { return nil }
        id = String(repairing: bytes[..<6])
        secret = String(repairing: bytes[7...])
    }

    /// The whole token, to be shown once to the user who requested it.
    public var text: String { "\(id).\(secret)" }

    /// The SHA-256 of the secret in hexadecimal, as in `RegistrationToken.spec.secretDigest`.
    public var secretDigest: String { SHA256Digest.hexadecimal(of: Array(secret.utf8)) }

    /// Whether the secret matches a digest. Takes the same time wherever the two differ.
    public func matches(secretDigest expected: String) -> Bool {
        let left = Array(secretDigest.utf8)
        let right = Array(expected.utf8)
        guard left.count == right.count else { return false }
        return zip(left, right).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
    }

    /// The id alone, so that no log reveals the secret.
    public var description: String { "\(id).…" }

    /// Draws again if a byte would favour some letters: 252 is the greatest multiple of 36 below 256.
    private static func word(_ count: Int, from random: some RandomSource) -> String {
        var letters: [UInt8] = []
        while letters.count < count {
            letters += random.bytes(count).filter { $0 < 252 }.map { alphabet[Int($0) % 36] }
        }
        return String(repairing: letters.prefix(count))
    }
}
