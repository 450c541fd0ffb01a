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
                + "network, which the site's leader announces, or a name that is managed elsewhere. Cannot be updated "
                + "once provisioning has started.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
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
}
