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
            "interfaces", "Network interfaces, VLANs and bonds. Ethernet ports that are not listed use DHCP.",
            .keyed(by: "name"), .count(0...32))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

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
        for (key, value) in json.objectValue ?? [:] { result.json[key] = value }
        return result
    }
}
