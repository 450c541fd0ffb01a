extension Schema {
    /// `host:port` of an API server. Validated because users' programs connect to it, whatever its source.
    public static func serverEndpoint(_ description: String) -> Schema {
        Schema(.string, description).matching(
            #"^([0-9A-Za-z]([-.0-9A-Za-z]*[0-9A-Za-z])?|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}$"#,
            "a host and its port, such as 192.0.2.7:6443 or [2001:db8::7]:6443"
        )
        .length(3...300)
    }
}

/// The address of an API server, and the certificate authority that verifies it. Neither is secret.
public struct APIServerAddress: Sendable, Hashable {
    /// `host:port`.
    public var endpoint: String
    /// The certificate authority, PEM.
    public var authority: String

    public init(endpoint: String, authority: String) {
        self.endpoint = endpoint
        self.authority = authority
    }

    init?(json: JSONValue) {
        guard let endpoint = json["endpoint"]?.stringValue, let authority = json["authority"]?.stringValue else {
            return nil
        }
        self.init(endpoint: endpoint, authority: authority)
    }

    var json: JSONValue { ["endpoint": .string(endpoint), "authority": .string(authority)] }
}

/// The addresses of a site's API servers: `EdgeCluster.status.site`. Joining hosts use them to find their site.
public struct SiteAddress: Sendable, Hashable {
    /// `host:port` of every control-plane host.
    public var endpoints: [String]
    /// The certificate authority that they share, PEM.
    public var authority: String

    public init(endpoints: [String], authority: String) {
        self.endpoints = endpoints
        self.authority = authority
    }

    /// Creates the addresses from what the hosts report; `nil` until one of them serves the API.
    public init?(of hosts: [HostMachine]) {
        let servers = hosts.filter { !$0.isDeleting && $0.role == .controlPlane }.compactMap(\.apiServer)
        guard let authority = servers.map(\.authority).min() else { return nil }
        self.init(
            endpoints: servers.filter { $0.authority == authority }.map(\.endpoint).sorted(), authority: authority)
    }

    public init?(json: JSONValue) {
        guard let endpoints = json["endpoints"]?.stringList, !endpoints.isEmpty,
            let authority = json["authority"]?.stringValue
        else { return nil }
        self.init(endpoints: endpoints, authority: authority)
    }

    public var json: JSONValue { ["endpoints": JSONValue(endpoints), "authority": .string(authority)] }
}

extension EdgeCluster {
    /// The addresses of the site's API servers, as last reported by the plane that runs the cluster.
    public var site: SiteAddress? {
        get { json["status", "site"].flatMap(SiteAddress.init(json:)) }
        set { json["status", "site"] = newValue?.json }
    }
}
