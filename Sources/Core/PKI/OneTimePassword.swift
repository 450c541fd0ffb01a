public import APICore
import Crypto

/// The key of time-based one-time passwords (TOTP, RFC 6238), with the parameters that every authenticator app
/// supports: HMAC-SHA-1, six digits and steps of 30 seconds.
public struct OneTimePassword: Sendable {
    /// The number of characters of a key, which has 160 bits.
    public static let keyLength = 32
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

    /// The key in Base32 (RFC 4648).
    public let key: String
    private let bytes: [UInt8]

    /// Returns a key in Base32, given ``keyLength`` random bytes.
    public static func key(from random: [UInt8]) -> String {
        String(repairing: random.map { alphabet[Int($0) % 32] })
    }

    /// Returns `nil` unless the key is ``keyLength`` characters of Base32.
    public init?(key: String) {
        let digits = key.utf8.compactMap { Self.alphabet.firstIndex(of: $0) }
        guard key.utf8.count == Self.keyLength, digits.count == Self.keyLength else { return nil }
        self.key = key
        bytes = stride(from: 0, to: digits.count, by: 8).flatMap { start in
            Self.bigEndian(digits[start..<start + 8].reduce(0) { $0 << 5 | Int64($1) }).suffix(5)
        }
    }

    /// Returns the code that an app shows at a time.
    public func code(at time: Timestamp) -> String {
        String(String(1_000_000 + number(of: Self.step(time))).dropFirst())
    }

    /// Returns the time step of a code; `nil` if it is wrong. Clocks may differ by one step, and spaces are ignored.
    public func step(of code: String, at time: Timestamp) -> Int64? {
        let digits = code.utf8.filter { $0 != UInt8(ascii: " ") }
        guard digits.count == 6, let given = Int(String(repairing: digits)) else { return nil }
        let now = Self.step(time)
        return [now + 1, now, now - 1].first { number(of: $0) == given }
    }

    private static func step(_ time: Timestamp) -> Int64 { Int64(time.microseconds) / 30_000_000 }

    private static func bigEndian(_ value: Int64) -> [UInt8] {
        (0..<8).reversed().map { (index: Int) in UInt8(truncatingIfNeeded: value >> (8 * index)) }
    }

    /// RFC 4226, section 5.3.
    private func number(of step: Int64) -> Int {
        let mac = Array(
            HMAC<Insecure.SHA1>.authenticationCode(for: Self.bigEndian(step), using: SymmetricKey(data: bytes)))
        let offset = Int(mac[19] & 0x0f)
        let word: Int = mac[offset..<offset + 4].reduce(0) { $0 << 8 | Int($1) }
        return (word & 0x7fff_ffff) % 1_000_000
    }
}
