public import CorbelAPI

/// The desired configuration of a host's node: everything that a distribution needs to know.
public struct NodeSpecification: Sendable, Hashable {
    /// The port of the API server on every control-plane host.
    public static let apiServerPort = Defaults.apiServerPort
    /// The default of ``balancerPort``.
    public static let defaultBalancerPort = 6444

    public var clusterName: String
    public var nodeName: String
    /// The node's address within its site.
    public var address: String
    /// In a dual-stack cluster, the node's address of the other IP family, if it has one.
    public var secondAddress: String?
    public var role: HostPool.Role
    /// Whether this control-plane host runs only a member of the datastore.
    public var isWitness = false
    /// Whether the host initializes the cluster, or has done so.
    public var isFirst = false
    /// The version without a leading `v`.
    public var kubernetesVersion: String
    /// The name or address at which clients reach the API server.
    public var endpointHost: String
    public var endpointPort: Int
    /// The endpoint that ``endpointHost`` replaces, for as long as clients may use both.
    public var formerEndpointHost: String?
    /// The port on 127.0.0.1 of the host's own balancer, which forwards to an API server that is up.
    public var balancerPort: Int
    public var podCIDR: String
    public var serviceCIDR: String
    public var labels: [String: String]
    /// Taints in the form of core/v1; `nil` leaves them to the distribution, which keeps workloads off the control
    /// plane.
    public var taints: [JSONValue]?
    /// The CA, in PEM, that issues the certificates of the hosts' agents, for the API server to accept. Empty if
    /// there is none.
    public var hostCA: String
    /// The values of the Kubernetes layer, as a tree.
    public var values: JSONValue

    public init(
        clusterName: String, nodeName: String, address: String, role: HostPool.Role, kubernetesVersion: String,
        endpointHost: String, endpointPort: Int = Defaults.apiServerPort,
        balancerPort: Int = NodeSpecification.defaultBalancerPort, podCIDR: String, serviceCIDR: String,
        labels: [String: String] = [:],
        taints: [JSONValue]? = nil, hostCA: String = "", values: JSONValue = [:]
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
        self.hostCA = hostCA
        self.values = values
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

    var runsAPIServer: Bool { role == .controlPlane && !isWitness }

    /// The names and addresses at which clients reach the API server.
    var endpointHosts: [String] { [endpointHost, formerEndpointHost].compactMap(\.self) }

    /// ``address`` as the host of a URL.
    var urlHost: String { address.contains(":") ? "[\(address)]" : address }

    /// The value of kubelet's `--node-ip`.
    var nodeIP: String { address + (secondAddress.map { ",\($0)" } ?? "") }

    /// The address in the node's kubeconfigs, so that no host depends on the address of another.
    var balancer: String { "127.0.0.1:\(balancerPort)" }

    /// The address of a control-plane host's own API server.
    var localAPIServer: String { "\(urlHost):\(Self.apiServerPort)" }
}
