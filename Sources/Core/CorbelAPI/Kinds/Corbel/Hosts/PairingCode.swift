/// The start of the digest of a host's public key, by which a person tells that machine from any other with its name.
///
/// The code is no secret. It has at least 80 bits, so that nobody who sees it can find another key that matches.
public struct PairingCode: Sendable, Hashable, CustomStringConvertible {
    /// The number of digits that a host shows.
    public static let length = 20

    /// From ``length`` to 64 hexadecimal digits, in lower case.
    public let digits: String

    /// Parses a code as a person types it, or a whole digest; returns `nil` for any other text.
    public init?(_ text: String) {
        digits = text.lowercased().filter { $0 != "-" && $0 != " " }
        guard (Self.length...64).contains(digits.count), digits.allSatisfy("0123456789abcdef".contains) else {
            return nil
        }
    }

    /// - Parameter digest: The SHA-256 digest of a public key, in hexadecimal.
    public init(ofKey digest: String) { digits = String(digest.prefix(Self.length)) }

    /// Whether this is the code of the key with that digest.
    public func matches(_ digest: String) -> Bool { digest.hasPrefix(digits) }

    /// The digits in groups of four, such as `3f5a-91c2-07be-44d1-a8e0`.
    public var description: String {
        stride(from: 0, to: digits.count, by: 4).map { digits.dropFirst($0).prefix(4) }.joined(separator: "-")
    }
}
