/// How a host fits into the network of its site: `EdgeHost.spec.site`, `EdgeCluster.spec.site`, and `corbel.site` in
/// a host's own user data.
///
/// The schema checks types and sizes, and ``problems(at:allowsCredentials:)`` the rest.
public struct SiteProperties: NestedObject {
    public final class Fields: Sendable {
        public let proxy = Field<SiteProxy?>("proxy", "The HTTP proxy for the agent, containerd and kubelet.")
        public let caCertificates = Field<[String]>(
            "caCertificates", "CA certificates in PEM format, which the system and the agent trust too.",
            .count(0...16), .each(.length(1...16384)))
        public let ntpServers = Field<[String]>(
            "ntpServers", "The names or IP addresses of time servers.", .count(0...8))
        public let nameservers = Field<[String]>("nameservers", "The IP addresses of DNS servers.", .count(0...3))
        public let searchDomains = Field<[String]>(
            "searchDomains", "The domains in which names without a dot are looked up.", .count(0...6))
        public let interfaces = Field<[SiteInterface]>(
            "interfaces", "A short form of `network`, for ports, VLANs and bonds without further options.",
            .keyed(by: "name"), .count(0...32))
        public let network = Field<SiteNetwork>(
            "network",
            "Ports, bonds, VLANs, bridges and routes, in the schema of netplan. Ports that are not listed use DHCP.",
            .refusing(UnsupportedNetplan.network))
        public let nodeAddresses = Field<[String]>(
            "nodeAddresses",
            "Chooses the node's address among those of the host, as an address or a range. A second entry chooses that "
                + "of the other IP family, for a dual-stack cluster. The default is the address of the default route.",
            .count(0...2))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The two forms of one property, which replace each other.
    public static let linkKeys = [fields.network.key, fields.interfaces.key]
    /// The properties that describe one machine, which a cluster cannot set.
    public static let machineKeys = linkKeys + [fields.nodeAddresses.key]

    /// The devices of `network` or of `interfaces`. In the short form, ports need no entry of their own, and one that
    /// carries a VLAN then uses DHCP.
    public var links: [NetworkLink] {
        let listed = self.interfaces.map(\.link)
        let bonded = Set(listed.flatMap { $0.device.ports })
        let implied = bonded.union(listed.compactMap { $0.device.link }).subtracting(listed.map(\.id)).sorted()
        let ports = implied.map { name in
            SiteInterface { ($0.name, $0.dhcp) = (name, !bonded.contains(name)) }.link
        }
        return self.network.links + listed + ports
    }

    /// Whether `nodeAddresses` allows an address as the node's first one, or as its second.
    public func selects(_ address: IPAddress, asSecond: Bool = false) -> Bool {
        guard let entry = self.nodeAddresses.dropFirst(asSecond ? 1 : 0).first else { return true }
        return IPAddress(entry) == address || IPAddressRange(entry)?.contains(address) == true
    }

    public var isEmpty: Bool { json.objectValue?.isEmpty ?? true }

    /// The Secret with the proxy's credentials.
    public var secretName: String? { self.proxy?.credentialsFrom?.name }

    /// Returns the properties with credentials in the proxy's URLs instead of the name of a Secret.
    ///
    /// - Parameter credentials: `user:password`, percent-encoded.
    public func with(credentials: String) -> SiteProperties {
        var properties = self
        properties.proxy = self.proxy?.with(credentials: credentials)
        return properties
    }

    /// Returns `base` with each property that is set here replaced as a whole, even by an empty one.
    public func laid(over base: SiteProperties) -> SiteProperties {
        var result = base
        if Self.linkKeys.contains(where: { json[$0] != nil }) {
            for key in Self.linkKeys { result.json[key] = nil }
        }
        for (key, value) in json.objectValue ?? [:] { result.json[key] = value }
        return result
    }
}
