/// The address ranges and the API endpoint of a cluster: `EdgeCluster.spec.network`.
public struct NetworkSpec: NestedObject {
    public final class Fields: Sendable {
        public let podCIDR = Field<String>(
            "podCIDR",
            "The address range of pods, such as 10.244.0.0/16, or an IPv4 and an IPv6 range separated by a comma.",
            default: Defaults.podCIDR)
        public let serviceCIDR = Field<String>(
            "serviceCIDR", "The address range of services. Must not overlap with that of the pods.",
            default: Defaults.serviceCIDR)
        public let controlPlaneEndpoint = Field<APIEndpoint?>(
            "controlPlaneEndpoint",
            "The endpoint at which clients reach the API server, whichever hosts are up: a free address in the site's "
                + "network, which the site's leader announces, or a name, which `dynamicDNS` may keep up to date. "
                + "A change takes two updates: the first adds the new endpoint, and the second removes the old one.")
        public let overlay = Field<NetworkOverlay?>(
            "overlay",
            "A VXLAN that keeps the hosts' addresses in the cluster stable when DHCP changes their own. Cannot be "
                + "updated once provisioning has started.")
        public let dynamicDNS = Field<DynamicDNS?>(
            "dynamicDNS",
            "The name server at which the site's leader points the endpoint's name to the ready control-plane hosts.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

extension NetworkSpec {
    /// Returns the range of the pods or the services that contains an address, such as `podCIDR, 10.244.0.0/16`; `nil`
    /// if there is none, or if `address` is a name.
    public func range(containing address: String) -> String? {
        guard let address = IPAddress(address) else { return nil }
        for field in [Self.fields.podCIDR, Self.fields.serviceCIDR] {
            let ranges = field.value(in: json).split(separator: ",").compactMap { IPAddressRange($0) }
            if let range = ranges.first(where: { $0.contains(address) }) { return "\(field.key), \(range)" }
        }
        return nil
    }
}

/// The endpoint at which clients reach a cluster's API server.
public struct APIEndpoint: NestedObject {
    public final class Fields: Sendable {
        public let host = Field<String?>("host", "The host name or IP address.")
        public let port = Field<Int>("port", "The port.", default: Defaults.apiServerPort, .range(1...65535))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// `host:port`, with brackets around an IPv6 address; `nil` without a host.
    public var text: String? {
        guard let host = self.host, !host.isEmpty else { return nil }
        return "\(host.contains(":") ? "[\(host)]" : host):\(self.port)"
    }
}

extension NetworkSpec {
    /// `controlPlaneEndpoint` with all defaults, so that equal endpoints compare equal. It may have no host.
    public var endpoint: APIEndpoint {
        APIEndpoint {
            $0.host = self.controlPlaneEndpoint?.host.flatMap { $0.isEmpty ? nil : $0 }
            $0.port = self.controlPlaneEndpoint?.port ?? Defaults.apiServerPort
        }
    }

    /// The address ranges and the endpoint of the cluster, which its hosts reach without a proxy.
    public var ownNetworks: [String] {
        let ranges = "\(self.podCIDR),\(self.serviceCIDR)".split { $0 == "," || $0.isWhitespace }
        let others: [String?] = [self.controlPlaneEndpoint?.host, self.overlay?.cidr]
        return ranges.map { String($0) } + others.compactMap(\.self)
    }
}
