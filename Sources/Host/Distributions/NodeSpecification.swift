public import CorbelAPI

/// The paths of the credentials that admit a host to its cluster. The agent writes the contents of the bootstrap Secret
/// there.
public struct CertificatePaths: Sendable, Hashable {
    /// The directory of the cluster's certificate authorities, and on a control-plane host of their keys.
    public var directory = "/etc/kubernetes/pki"
    /// A kubeconfig with a short-lived bootstrap token and the cluster's certificate authority.
    public var discoveryKubeconfig = "/run/corbel/discovery.kubeconfig"

    public init() {}

    var clusterAuthority: String { directory + "/ca.crt" }
    /// The authority that issues the hosts' certificates.
    var hostAuthority: String { directory + "/corbel-hosts.crt" }
    /// Both authorities, whose client certificates the API server accepts.
    var clientAuthorities: String { directory + "/corbel-clients.crt" }
}

/// The node that a host is to be in its cluster: everything that a distribution needs to know.
public struct NodeSpecification: Sendable, Hashable {
    /// The port of the API server on every control-plane host.
    public static let apiServerPort = 6443

    public var clusterName: String
    public var nodeName: String
    /// The node's address within its site.
    public var address: String
    public var role: HostPool.Role
    /// The version without a leading `v`. The slot contains the binaries of this version.
    public var kubernetesVersion: String
    /// The name or address at which clients reach the API server.
    public var endpointHost: String
    public var endpointPort: Int
    /// The port on 127.0.0.1 of the host's own balancer, which forwards to an API server that is up.
    public var balancerPort: Int
    public var podCIDR: String
    public var serviceCIDR: String
    public var labels: [String: String]
    /// Taints in the form of core/v1; `nil` leaves them to the distribution, which keeps workloads off the control
    /// plane.
    public var taints: [JSONValue]?
    /// The authority, in PEM, that issues the certificates of the hosts' agents, for the API server to accept. Empty if
    /// there is none.
    public var hostAuthority: String
    /// The values of the Kubernetes layer, as a tree.
    public var values: JSONValue
    public var certificates: CertificatePaths

    public init(
        clusterName: String, nodeName: String, address: String, role: HostPool.Role, kubernetesVersion: String,
        endpointHost: String, endpointPort: Int = 6443, balancerPort: Int = 6444, podCIDR: String,
        serviceCIDR: String, labels: [String: String] = [:],
        taints: [JSONValue]? = nil, hostAuthority: String = "", values: JSONValue = [:],
        certificates: CertificatePaths = CertificatePaths()
    ) {
        self.clusterName = clusterName
        self.nodeName = nodeName
        self.address = address
        self.role = role
        self.kubernetesVersion = kubernetesVersion
        self.endpointHost = endpointHost
        self.endpointPort = endpointPort
        self.balancerPort = balancerPort
        self.podCIDR = podCIDR
        self.serviceCIDR = serviceCIDR
        self.labels = labels
        self.taints = taints
        self.hostAuthority = hostAuthority
        self.values = values
        self.certificates = certificates
    }

    /// The errors in the specification itself.
    var problems: [FieldError] {
        var problems: [FieldError] = []
        let texts = [
            ("clusterName", clusterName), ("nodeName", nodeName), ("address", address), ("endpointHost", endpointHost),
            ("podCIDR", podCIDR), ("serviceCIDR", serviceCIDR),
        ]
        for (field, value) in texts where value.isEmpty { problems.append(.required(field)) }
        if SemanticVersion(kubernetesVersion) == nil {
            problems.append(
                .invalid(
                    "kubernetesVersion", .string(kubernetesVersion),
                    "must be a version such as 1.33.6, without a leading v"))
        }
        for (field, port) in [("endpointPort", endpointPort), ("balancerPort", balancerPort)]
        where !(1...65535).contains(port) {
            problems.append(.invalid(field, JSONValue(port), "must be a port from 1 to 65535"))
        }
        return problems
    }

    func requireValid(_ more: [FieldError] = []) throws {
        let problems = problems + more
        if !problems.isEmpty { throw StatusError.invalid(GroupKind("", "NodeSpecification"), nodeName, problems) }
    }

    /// The address in kubeadm's kubeconfigs, so that no host depends on the address of another.
    var balancer: String { "127.0.0.1:\(balancerPort)" }

    /// The address of a control-plane host's own API server.
    var localAPIServer: String { "\(address.contains(":") ? "[\(address)]" : address):\(Self.apiServerPort)" }
}
