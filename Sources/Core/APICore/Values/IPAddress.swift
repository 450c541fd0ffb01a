/// An IP address as its bytes.
public struct IPAddress: Sendable, Hashable {
    /// Four bytes for IPv4, sixteen for IPv6.
    public let bytes: [UInt8]

    /// Returns `nil` if there are neither four nor sixteen bytes.
    public init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        self.bytes = Array(bytes)
    }

    /// Parses `192.0.2.1`, `2001:db8::1` or `::ffff:192.0.2.1`, without a zone or leading zeros in decimal numbers.
    public init?(_ text: String) {
        guard text.utf8.count <= 45, let bytes = Self.version4(text[...]) ?? Self.version6(text) else { return nil }
        self.bytes = bytes
    }

    private static func version4(_ text: Substring) -> [UInt8]? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let bytes = parts.compactMap { part in
            part.utf8.allSatisfy(\.isDigit) && (part.count == 1 || part.first != "0") ? UInt8(part) : nil
        }
        return parts.count == 4 && bytes.count == 4 ? bytes : nil
    }

    private static func version6(_ text: String) -> [UInt8]? {
        let halves = text.split(separator: "::", omittingEmptySubsequences: false)
        switch halves.count {
        case 1:
            guard let bytes = groups(halves[0]), bytes.count == 16 else { return nil }
            return bytes
        case 2:
            guard let left = groups(halves[0]), let right = groups(halves[1]), left.count + right.count <= 14 else {
                return nil
            }
            // An IPv4 address is the last part, and never precedes the gap.
            if halves[0].contains(".") { return nil }
            return left + [UInt8](repeating: 0, count: 16 - left.count - right.count) + right
        default: return nil
        }
    }

    /// Returns the bytes of the groups between colons. The last one may be an IPv4 address.
    private static func groups(_ text: Substring) -> [UInt8]? {
        if text.isEmpty { return [] }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        var bytes: [UInt8] = []
        for (index, part) in parts.enumerated() {
            if index == parts.count - 1, let embedded = version4(part) {
                bytes += embedded
            } else if (1...4).contains(part.utf8.count), part.allSatisfy(\.isHexDigit),
                let group = UInt16(part, radix: 16)
            {
                bytes += [UInt8(group >> 8), UInt8(group & 0xFF)]
            } else {
                return nil
            }
        }
        return bytes
    }
}

extension IPAddress: CustomStringConvertible {
    /// The canonical text (RFC 5952).
    public var description: String {
        if bytes.count == 4 { return bytes.map { String($0) }.joined(separator: ".") }
        let groups = stride(from: 0, to: 16, by: 2).map { UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]) }
        guard let gap = Self.longestGap(in: groups) else { return Self.joined(groups[...]) }
        return Self.joined(groups[..<gap.lowerBound]) + "::" + Self.joined(groups[gap.upperBound...])
    }

    private static func joined(_ groups: ArraySlice<UInt16>) -> String {
        groups.map { String($0, radix: 16) }.joined(separator: ":")
    }

    /// The first of the longest runs of at least two zero groups.
    private static func longestGap(in groups: [UInt16]) -> Range<Int>? {
        var longest: Range<Int>?
        var start = 0
        while start < groups.count {
            let end = groups[start...].firstIndex { $0 != 0 } ?? groups.count
            if end - start >= 2, end - start > longest?.count ?? 0 { longest = start..<end }
            start = end + 1
        }
        return longest
    }
}

/// A range of IP addresses, written as an address and the length of its prefix (RFC 4632, 3.1).
public struct IPAddressRange: Sendable, Hashable, CustomStringConvertible {
    public let description: String
    /// The length of the prefix in bits.
    public let prefix: Int
    private let bytes: [UInt8]

    public var isIPv6: Bool { bytes.count == 16 }

    /// Parses `10.0.0.0/16` or `fd00::/112`.
    public init?(_ text: some StringProtocol) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let address = IPAddress(String(parts[0])), let prefix = Int(parts[1]),
            String(prefix) == parts[1], (0...address.bytes.count * 8).contains(prefix)
        else { return nil }
        description = String(text)
        self.prefix = prefix
        bytes = address.bytes
    }

    public func contains(_ address: IPAddress) -> Bool {
        IPAddressRange("\(address)/\(address.bytes.count * 8)").map(overlaps) ?? false
    }

    /// Whether an address is the range's first, which names the network, or its broadcast address. No host can have
    /// either, except on a point-to-point link (RFC 3021; RFC 4291, 2.6.1).
    public func reserves(_ address: IPAddress) -> Bool {
        let length = bytes.count * 8
        guard prefix < length - 1, let single = IPAddressRange("\(address)/\(length)"), overlaps(single) else {
            return false
        }
        let bits = Set((prefix..<length).map(single.bit))
        return bits == [0] || (bits == [1] && !isIPv6)
    }

    public func overlaps(_ other: IPAddressRange) -> Bool {
        guard isIPv6 == other.isIPv6 else { return false }
        let common = min(prefix, other.prefix)
        return (0..<common).allSatisfy { bit(at: $0) == other.bit(at: $0) }
    }

    private func bit(at index: Int) -> UInt8 { bytes[index / 8] >> (7 - index % 8) & 1 }
}
