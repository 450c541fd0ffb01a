import Glibc
import SystemPackage

/// A socket for ARP on one interface; see packet(7).
final class ARPSocket {
    /// `ETH_P_ARP`.
    private static let ethernetType: UInt16 = 0x0806
    /// The length of `struct sockaddr_ll`.
    private static let addressSize = 20

    private let descriptor: Int32
    /// All neighbours on the interface, as a `struct sockaddr_ll`.
    private let broadcastAddress: [UInt8]

    /// - Throws: `Errno`.
    init(on interface: String) throws {
        let index = if_nametoindex(interface)
        guard index != 0 else { throw Errno.noSuchFileOrDirectory }
        var address = [UInt8](repeating: 0, count: Self.addressSize)
        address.withUnsafeMutableBytes { address in
            address.storeBytes(of: UInt16(AF_PACKET), toByteOffset: 0, as: UInt16.self)
            address.storeBytes(of: Self.ethernetType.bigEndian, toByteOffset: 2, as: UInt16.self)
            address.storeBytes(of: index, toByteOffset: 4, as: UInt32.self)
            // The broadcast address: six bytes of ones.
            address[11] = 6
            for offset in 12..<18 { address[offset] = 0xFF }
        }
        broadcastAddress = address
        descriptor = try Errno.check { socket(AF_PACKET, Int32(SOCK_DGRAM.rawValue) | O_CLOEXEC, 0) }
    }

    deinit { _ = Glibc.close(descriptor) }

    func broadcast(_ packets: [[UInt8]]) throws {
        for packet in packets {
            try Errno.check {
                Self.withAddress(broadcastAddress) { CInt(sendto(descriptor, packet, packet.count, 0, $0, $1)) }
            }
        }
    }

    /// Starts receiving packets from the neighbours.
    func listen() throws {
        try Errno.check { Self.withAddress(broadcastAddress) { bind(descriptor, $0, $1) } }
    }

    /// Returns the next packet; `nil` if none arrives in time.
    func next(within limit: Duration) throws -> [UInt8]? {
        var event = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        let milliseconds = limit / .milliseconds(1)
        guard milliseconds > 0, try Errno.check({ poll(&event, 1, Int32(milliseconds.rounded(.up))) }) > 0 else {
            return nil
        }
        var packet = [UInt8](repeating: 0, count: 64)
        let count = try Errno.check { CInt(recv(descriptor, &packet, packet.count, 0)) }
        return Array(packet.prefix(Int(count)))
    }

    private static func withAddress<Value>(
        _ address: [UInt8], _ body: (UnsafePointer<sockaddr>?, socklen_t) -> Value
    ) -> Value {
        address.withUnsafeBytes { body($0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count)) }
    }
}
