import CorbelAPI
import Digests

/// A line of the audit log: a JSON object with its number, the digest of the previous line and, at the end, its own
/// digest.
///
///     {"code":201,"event":"request",…,"previous":"<64 hex>","sequence":7,…,"digest":"<64 hex>"}
///
/// The digest is the SHA-256 of the line without `,"digest":"…"`. A changed line therefore does not match its digest,
/// and a line that is changed together with its digest does not match the next line.
struct AuditLine: Sendable, Hashable {
    /// The `previous` digest of the first line.
    static let noDigest = String(repeating: "0", count: 64)

    var sequence: Int
    var previous: String
    var digest: String
    var json: JSONValue

    private static let infix = Array(",\"digest\":\"".utf8)
    private static let suffix = Array("\"}".utf8)
    private static let tailLength = infix.count + 64 + suffix.count

    /// Returns the bytes of a line, including the newline, and its digest.
    static func encode(
        _ record: JSONValue, sequence: Int, previous: String
    ) -> (bytes: [UInt8], digest: String) {
        var json = record
        json["previous"] = .string(previous)
        json["sequence"] = JSONValue(sequence)
        var bytes = json.encoded
        let digest = SHA256Digest.hexadecimal(of: bytes)
        bytes.removeLast()
        bytes += infix
        bytes += digest.utf8
        bytes += suffix
        bytes.append(0x0A)
        return (bytes, digest)
    }

    /// Parses a line without its newline; `nil` if it is malformed or does not match its digest.
    init?(_ bytes: ArraySlice<UInt8>) {
        guard bytes.count > Self.tailLength else { return nil }
        let tail = bytes.suffix(Self.tailLength)
        guard tail.starts(with: Self.infix), tail.suffix(Self.suffix.count).elementsEqual(Self.suffix) else {
            return nil
        }
        digest = String(repairing: tail.dropFirst(Self.infix.count).prefix(64))
        let body = bytes.dropLast(Self.tailLength) + [UInt8(ascii: "}")]
        guard SHA256Digest.hexadecimal(of: Array(body)) == digest, let json = try? JSONValue(parsing: body),
            let sequence = json["sequence"]?.intValue, let previous = json["previous"]?.stringValue
        else { return nil }
        self.sequence = sequence
        self.previous = previous
        self.json = json
    }
}
