/// An interface of a host with its addresses: an element of `networks` in ``HostInventory``.
public struct HostNetwork: NestedObject {
    public final class Fields: Sendable {
        public let interface = Field<String>("interface", "The name of the interface.", .length(0...64))
        public let addresses = Field<[String]>(
            "addresses", "Its addresses with their prefix lengths.", .count(0...HostNetwork.limit),
            .each(.length(0...64)))
        public let gateways = Field<[String]>(
            "gateways", "Its default gateways.", .count(0...HostNetwork.limit), .each(.length(0...64)))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The length at which each list is cut off.
    static let limit = 16

    /// The addresses without their prefix lengths.
    public var ipAddresses: [IPAddress] { self.addresses.compactMap { IPAddress(String($0.prefix { $0 != "/" })) } }

    /// Returns the networks of a machine. It omits addresses without a range, as virtual IPs and Services have them,
    /// and temporary ones.
    ///
    /// - Parameters:
    ///   - interfaces: The output of `ip -json address show up`.
    ///   - routes: The output of `ip -json route show default`.
    public static func all(interfaces: [JSONValue], routes: [JSONValue]) -> [HostNetwork] {
        let all = interfaces.map { interface -> HostNetwork in
            let addresses = (interface["addr_info"]?.arrayValue ?? []).compactMap { entry -> String? in
                guard entry["scope"] == "global", entry["temporary"] != true,
                    let address = IPAddress(entry["local"]?.stringValue ?? ""),
                    let length = entry["prefixlen"]?.intValue, length < address.bytes.count * 8
                else { return nil }
                return "\(address)/\(length)"
            }
            let gateways = routes.filter { $0["dev"] == interface["ifname"] }.compactMap { $0["gateway"]?.stringValue }
            var network = HostNetwork()
            network.interface = interface["ifname"]?.stringValue ?? ""
            network.addresses = addresses.prefix(limit).sorted()
            network.gateways = gateways.prefix(limit).sorted()
            return network
        }
        return Array(all.filter { !$0.addresses.isEmpty }.prefix(limit))
    }
}
