public import APICore

/// The addresses that the hub connects to on behalf of tenants: pack registries, identity providers, providers of
/// machines and alert receivers. Tenants must not reach the hub's own network unless its administrator allows that.
public struct DestinationPolicy: Sendable {
    /// The IPv4 ranges that are not globally reachable (RFC 6890), and the IPv6 ranges that embed an IPv4 address.
    private static let special = [
        "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
        "192.0.2.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3",
        "2001::/32", "2002::/16",
    ].compactMap { IPAddressRange($0) }
    private static let unicast = ["0.0.0.0/0", "2000::/3"].compactMap { IPAddressRange($0) }

    private let allowed: [IPAddressRange]
    private let commands: any CommandRunner

    /// - Parameters:
    ///   - allowed: The ranges to allow in addition to all public addresses.
    ///   - commands: Runs `getent`, which unlike getaddrinfo(3) can be cancelled and occupies no thread.
    public init(allowing allowed: [IPAddressRange], commands: any CommandRunner) {
        self.allowed = allowed
        self.commands = commands
    }

    /// Resolves a name, and returns the first of its addresses that is allowed. Connect to exactly that address, since
    /// the name may resolve differently the next time.
    ///
    /// - Throws: `serviceUnavailable` if there is none.
    public func address(of host: String) async throws -> IPAddress {
        if let address = try await addresses(of: host).first(where: allows) { return address }
        // The same for an unknown name, so that it does not tell which internal names exist.
        throw StatusError(
            .serviceUnavailable,
            "\(host) has no public address; correct the URL, or have the hub's administrator allow its network with "
                + "`corbel serve --allow-network`")
    }

    private func addresses(of host: String) async throws -> [IPAddress] {
        if let address = IPAddress(host) { return [address] }
        let result = try await commands.run(Command("getent", ["ahosts", host]))
        return result.output.split(separator: UInt8(ascii: "\n")).compactMap { line in
            IPAddress(String(repairing: line.prefix { $0 != UInt8(ascii: " ") }))
        }
    }

    /// Whether the hub may connect to an address.
    public func allows(_ address: IPAddress) -> Bool {
        func isIn(_ ranges: [IPAddressRange]) -> Bool { ranges.contains { $0.contains(address) } }
        return isIn(allowed) || isIn(Self.unicast) && !isIn(Self.special)
    }
}
