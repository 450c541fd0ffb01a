import APICore
public import Effects
import SystemPackage

/// Announces IPv4 addresses by gratuitous ARP: broadcasts whose sender and target address are the same (RFC 5227,
/// section 3).
public struct ARPAnnouncer: AddressAnnouncer {
    /// The start of every packet: Ethernet and IPv4, with addresses of six and four bytes.
    static let header: [UInt8] = [0, 1, 8, 0, 6, 4]

    public init() {}

    public func announce(_ address: String, on interface: String) async throws {
        guard let bytes = Self.octets(ofAddress: address) else { return }
        let packets = Self.packets(address: bytes, hardware: try await Self.hardware(of: interface))
        try await BlockingWork.run {
            try EffectError.mapping("announce", "\(address) on \(interface)") {
                try ARPSocket(on: interface).broadcast(packets)
            }
        }
    }

    /// Returns the announcement as a request and as a reply, since some devices process only one of them.
    static func packets(address: [UInt8], hardware: [UInt8]) -> [[UInt8]] {
        [1, 2].map { header + [0, $0] + hardware + address + hardware + address }
    }

    /// Returns the six bytes of a hardware address such as `02:00:5e:10:00:01`.
    static func octets(of text: String) -> [UInt8] {
        text.split { $0 == ":" || $0.isWhitespace }.compactMap { UInt8($0, radix: 16) }
    }

    /// Returns the four bytes of an IPv4 address.
    static func octets(ofAddress text: String) -> [UInt8]? {
        IPAddress(text).flatMap { $0.bytes.count == 4 ? $0.bytes : nil }
    }

    /// Returns the hardware address of an interface of this machine.
    static func hardware(of interface: String) async throws -> [UInt8] {
        let text = try await LinuxFiles().read("/sys/class/net/\(interface)/address", limit: 256)
        return octets(of: String(repairing: text))
    }
}
