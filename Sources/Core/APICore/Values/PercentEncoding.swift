/// Percent-encoding of URLs (RFC 3986, section 2.1).
public enum PercentEncoding {
    /// The characters that mean the same whether or not they are encoded (RFC 3986, section 2.3).
    private static let unreserved = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~".utf8)

    /// Returns the text with everything encoded except for letters, digits and `-._~`.
    public static func encode(_ text: String) -> String {
        if text.utf8.allSatisfy(unreserved.contains) { return text }
        return text.utf8.map { byte in
            unreserved.contains(byte) ? String(Unicode.Scalar(byte)) : "%" + [byte].hexadecimal.uppercased()
        }.joined()
    }

    /// Returns the decoded text; `nil` if an escape is malformed or the result is not stream-safe UTF-8.
    public static func decode(_ text: Substring, plusIsSpace: Bool) -> String? {
        guard text.utf8.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") && plusIsSpace }) else {
            return String(checking: text.utf8)
        }
        var bytes: [UInt8] = []
        var rest = text.utf8[...]
        while let byte = rest.popFirst() {
            switch byte {
            case UInt8(ascii: "%"):
                guard let high = rest.popFirst().flatMap(digit), let low = rest.popFirst().flatMap(digit) else {
                    return nil
                }
                bytes.append(high << 4 | low)
            case UInt8(ascii: "+") where plusIsSpace: bytes.append(UInt8(ascii: " "))
            default: bytes.append(byte)
            }
        }
        return String(checking: bytes)
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        Character(Unicode.Scalar(byte)).hexDigitValue.flatMap { UInt8(exactly: $0) }
    }
}

/// The encoding of queries and forms: `application/x-www-form-urlencoded` of the URL Standard.
public enum FormEncoding {
    /// The maximum number of pairs; further ones are ignored.
    private static let limit = 128

    /// Returns the pairs as a query or a form.
    public static func encode(_ pairs: [(name: String, value: String)]) -> String {
        pairs.map { PercentEncoding.encode($0.name) + "=" + PercentEncoding.encode($0.value) }.joined(separator: "&")
    }

    /// Returns the decoded pairs, in order.
    ///
    /// - Throws: `badRequest` for a malformed escape.
    public static func decode(_ text: some StringProtocol) throws(StatusError) -> [(name: String, value: String)] {
        guard String(text).isStreamSafe else { throw .tooManyMarks }
        var pairs: [(name: String, value: String)] = []
        for pair in Substring(text).split(separator: "&").prefix(limit) {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            pairs.append((try decoded(parts[0]), try parts.count == 2 ? decoded(parts[1]) : ""))
        }
        return pairs
    }

    private static func decoded(_ text: Substring) throws(StatusError) -> String {
        guard let decoded = PercentEncoding.decode(text, plusIsSpace: true) else { throw .brokenEscape }
        return decoded
    }
}

extension StatusError {
    public static let brokenEscape = StatusError(.badRequest, "the URL contains an invalid percent escape")
}
