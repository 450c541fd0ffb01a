/// A VXLAN in which a cluster's hosts have addresses that never change: `EdgeCluster.spec.network.overlay`.
public struct NetworkOverlay: NestedObject {
    public final class Fields: Sendable {
        public let cidr = Field<String>(
            "cidr", "The IPv4 range of the hosts and the API endpoint, from /16 to /29. The site must not use it.",
            default: "100.64.192.0/24")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The parsed range; `nil` if it is not allowed.
    public var range: IPAddressRange? {
        IPAddressRange(self.cidr).flatMap { !$0.isIPv6 && (16...29).contains($0.prefix) ? $0 : nil }
    }

    /// Returns whether an address is in the range, and neither its first nor its last.
    public func isUsable(_ address: String) -> Bool { Self.number(of: address).map { numbers.contains($0) } ?? false }

    /// Returns the lowest usable address that satisfies a predicate.
    public func firstAddress(where isFree: (String) -> Bool) -> String? {
        for number in numbers {
            let address = [24, 16, 8, 0].map { (shift: Int) in String(number >> shift & 0xFF) }.joined(separator: ".")
            if isFree(address) { return address }
        }
        return nil
    }

    private var numbers: Range<Int> {
        let text = String(self.cidr.prefix { $0 != "/" })
        guard let range, let number = Self.number(of: text) else { return 0..<0 }
        let size: Int = 1 << (32 - range.prefix)
        let first: Int = number - number % size
        return (first + 1)..<(first + size - 1)
    }

    private static func number(of address: String) -> Int? {
        guard let bytes = IPAddress(address)?.bytes, bytes.count == 4 else { return nil }
        return bytes.reduce(0) { (number: Int, byte: UInt8) in number * 256 + Int(byte) }
    }
}

/// A host's interface in its cluster's ``NetworkOverlay``, as a part of its ``SiteAssignment``.
public struct OverlayInterface: NestedObject {
    public final class Fields: Sendable {
        public let address = Field<String>("address", "The host's IPv4 address.")
        public let prefix = Field<Int>("prefix", "The prefix length of the overlay's range.")
        public let id = Field<Int>("id", "The VXLAN network identifier.")
        public let link = Field<String>("link", "The interface that carries the overlay, which the host adds.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The name of the interface on every host.
    public static let name = "corbel0"

    /// The address with its prefix length.
    public var cidr: String { "\(self.address)/\(self.prefix)" }
}
