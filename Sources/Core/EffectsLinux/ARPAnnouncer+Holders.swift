import Effects

extension ARPAnnouncer {
    /// How long to wait for replies after each request. Requests are repeated because packets get lost.
    private static let replyTimeouts: [Duration] = [.milliseconds(300), .milliseconds(300), .milliseconds(400)]

    /// With a source this sends an ordinary ARP request, without one the probe of RFC 5227, section 2.1.1.
    public func holders(
        of addresses: [String], from source: String?, on interface: String
    ) async throws -> Set<String> {
        let wanted = addresses.compactMap(Self.octets(ofAddress:))
        let own = try await Self.hardware(of: interface)
        // Interfaces other than Ethernet, such as tunnels, have no ARP.
        guard !wanted.isEmpty, own.count == 6 else { return [] }
        let sender = source.flatMap(Self.octets(ofAddress:)) ?? [0, 0, 0, 0]
        let requests = wanted.map { Self.request(for: $0, from: sender, hardware: own) }
        return try await BlockingWork.run {
            try EffectError.mapping("probe", "\(addresses.joined(separator: ", ")) on \(interface)") {
                let socket = try ARPSocket(on: interface)
                try socket.listen()
                var holders: Set<[UInt8]> = []
                for timeout in Self.replyTimeouts {
                    try socket.broadcast(requests)
                    let end = SystemClock().uptime + timeout
                    while let packet = try socket.next(within: end - SystemClock().uptime) {
                        if let holder = Self.holder(of: wanted, in: packet), holder != own { holders.insert(holder) }
                    }
                }
                return Set(holders.map(Self.text))
            }
        }
    }

    static func request(for address: [UInt8], from sender: [UInt8], hardware: [UInt8]) -> [UInt8] {
        header + [0, 1] + hardware + sender + [0, 0, 0, 0, 0, 0] + address
    }

    /// Returns the hardware address of the packet's sender, whether the packet is a request or a reply, if the sender
    /// has one of the given addresses.
    static func holder(of addresses: [[UInt8]], in packet: [UInt8]) -> [UInt8]? {
        guard packet.count >= 28, packet.starts(with: header), addresses.contains(Array(packet[14..<18])) else {
            return nil
        }
        return Array(packet[8..<14])
    }

    /// Formats a hardware address as `02:00:5e:10:00:01`.
    static func text(of hardware: [UInt8]) -> String {
        hardware.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(separator: ":")
    }
}
