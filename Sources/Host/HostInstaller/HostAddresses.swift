public import CorbelAPI

/// The addresses that a node may have: the global ones of its machine that last.
public struct HostAddresses: Sendable {
    struct Address: Sendable, Hashable {
        var ip: IPAddress
        var interface: String
        var mac: String
    }

    private let all: [Address]
    private let site: SiteProperties
    /// Whether the machine has a single interface with a single static address, so that no route can change the choice.
    private let hasNoChoice: Bool

    /// - Parameters:
    ///   - interfaces: The output of `ip -json address show up`.
    ///   - site: The properties whose `nodeAddresses` choose.
    public init(interfaces: [JSONValue], site: SiteProperties) {
        self.site = site
        let devices = site.links.map(\.device)
        hasNoChoice =
            interfaces.count { $0["ifname"] != "lo" } == 1 && devices.count == 1 && !devices[0].dhcp4
            && devices[0].ipAddresses.count == 1
        all = interfaces.flatMap { interface -> [Address] in
            let (name, mac) = (interface["ifname"]?.stringValue ?? "", interface["address"]?.stringValue ?? "")
            return (interface["addr_info"]?.arrayValue ?? [])
                .filter { $0["scope"] == "global" && $0["temporary"] != true && $0["deprecated"] != true }
                // Load balancers add virtual IPs without a range.
                .filter { $0["prefixlen"] != 128 || $0["dynamic"] == true }
                .compactMap { IPAddress($0["local"]?.stringValue ?? "") }
                .map { Address(ip: $0, interface: name, mac: mac) }
        }
    }

    /// Returns the address for a new host, and whether a later look could find a better one; `nil` if there is none.
    /// Without `nodeAddresses`, it is the IPv4 address of the default route, or else any.
    ///
    /// - Parameter route: The first entry of `ip -json -4 route show default`.
    func first(route: JSONValue?) -> (address: Address, isFinal: Bool)? {
        let isChosen = !site.nodeAddresses.isEmpty
        let allowed = all.filter { isChosen ? site.selects($0.ip) : $0.ip.bytes.count == 4 }
        let routed =
            allowed.first { $0.ip.description == route?["prefsrc"]?.stringValue }
            ?? allowed.first { $0.interface == route?["dev"]?.stringValue }
        return (routed ?? allowed.first).map { ($0, isChosen || hasNoChoice || routed != nil) }
    }

    /// Returns the address of the other IP family: the one in `nodeAddresses`, or else one of the same interface.
    public func second(beside first: IPAddress) -> IPAddress? {
        // It then stays the node's while the interface is being configured.
        if let given = site.nodeAddresses.dropFirst().first.flatMap({ IPAddress($0) }) { return given }
        let interface = all.first { $0.ip == first }?.interface
        let others = all.filter { $0.ip.bytes.count != first.bytes.count && site.selects($0.ip, asSecond: true) }
        let allowed = others.filter { site.nodeAddresses.count > 1 || $0.interface == interface }.map(\.ip)
        // An advertised address that nobody has asked for must not displace a static one.
        let fixed = site.links.map(\.device).filter { !$0.usesDHCP && $0.acceptsAdvertisements == nil }
            .flatMap(\.ipAddresses).filter(allowed.contains)
        // The kernel lists IPv6 addresses in the order in which they came, which may differ at the next boot.
        return (fixed.isEmpty ? allowed : fixed).min { $0.bytes.lexicographicallyPrecedes($1.bytes) }
    }
}
