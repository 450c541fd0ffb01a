import Crypto
import CryptoExtras
import FoundationEssentials

/// A salted hash of a password, made with scrypt (RFC 7914).
///
/// Making or checking one blocks its thread for a noticeable time, so never do it on the cooperative thread pool.
public struct PasswordHash: Sendable {
    /// The cost of a hash: 2 to the power of `exponent` kibibytes of memory, and time in proportion.
    public struct Cost: Sendable, Hashable {
        /// N = 2^17, r = 8 and p = 1, which take 128 MiB. Source: OWASP's Password Storage Cheat Sheet.
        public static let recommended = Cost(exponent: 17)

        let exponent: Int

        public init(exponent: Int) { self.exponent = exponent }
    }

    private let cost: Cost
    private let salt: [UInt8]
    private let key: SymmetricKey

    /// Hashes a password.
    ///
    /// - Parameter salt: At least 16 random bytes.
    /// - Throws: If there is not enough memory.
    public init(of password: String, salt: [UInt8], cost: Cost) throws {
        self.cost = cost
        self.salt = salt
        key = try Self.derive(password, salt, cost)
    }

    /// Creates a hash that no password matches, and that takes as long to check as any other of its cost.
    public init(unmatchable cost: Cost) {
        self.cost = cost
        salt = [UInt8](repeating: 0, count: 16)
        key = SymmetricKey(data: [UInt8](repeating: 0, count: 32))
    }

    /// Reads ``text``; `nil` if it has another format.
    public init?(text: String) {
        let parts = text.split(separator: ":")
        guard parts.count == 4, parts[0] == "scrypt", let exponent = Int(parts[1]), (1...20).contains(exponent),
            let salt = Base64URL.decode(parts[2]), let key = Base64URL.decode(parts[3])
        else { return nil }
        cost = Cost(exponent: exponent)
        self.salt = salt
        self.key = SymmetricKey(data: key)
    }

    /// The hash with its cost and its salt, to be stored.
    public var text: String {
        "scrypt:\(cost.exponent):\(Base64URL.encode(salt)):\(Base64URL.encode(key.withUnsafeBytes { Array($0) }))"
    }

    /// Returns whether this is the hash of a password. Takes the same time wherever the hashes differ.
    ///
    /// - Throws: If there is not enough memory.
    public func matches(_ password: String) throws -> Bool { try Self.derive(password, salt, cost) == key }

    private static func derive(_ password: String, _ salt: [UInt8], _ cost: Cost) throws -> SymmetricKey {
        try KDF.Scrypt.deriveKey(
            from: Array(password.utf8), salt: salt, outputByteCount: 32, rounds: 1 << cost.exponent, blockSize: 8,
            parallelism: 1)
    }
}
