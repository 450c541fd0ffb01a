/// The state of one health signal. An unknown signal does not count as failing.
public enum HealthSignal: Sendable, Hashable {
    case healthy
    /// The reason, phrased to end a sentence.
    case failing(String)
    case unknown
}

/// The agent's view of its host and of the cluster at one moment.
public struct HealthReport: Sendable, Hashable {
    /// A further check of the host, such as whether its own API server is ready.
    public struct Probe: Sendable, Hashable {
        public var name: String
        public var signal: HealthSignal

        public init(name: String, signal: HealthSignal) {
            self.name = name
            self.signal = signal
        }
    }

    /// Whether the host has its address.
    public var network: HealthSignal
    /// Whether the agent's own services run.
    public var agent: HealthSignal
    /// kubelet's own health endpoint, which needs no API server.
    public var kubelet: HealthSignal
    /// Whether the host's Node is Ready. Only a responding API server can tell.
    public var node: HealthSignal
    /// Whether a missing pod network is all that keeps the Node from being Ready. A layer of the cluster installs
    /// that network.
    public var awaitsPodNetwork: Bool
    /// Whether the system pods of DaemonSets on the host's Node, such as kube-proxy, are ready. It is healthy if there
    /// are none.
    public var systemPods = HealthSignal.healthy
    /// The host's own etcd member; `nil` if the host has none.
    public var etcdMember: HealthSignal?
    /// The number of etcd members. A lone member is its own quorum.
    public var etcdMembers: Int
    public var probes: [Probe]

    /// Whether etcd has a leader.
    public var quorum: HealthSignal
    /// Whether any API server of the cluster is ready.
    public var apiServer: HealthSignal
    public var hubLink: HealthSignal

    public init(
        network: HealthSignal = .unknown, agent: HealthSignal = .unknown, kubelet: HealthSignal = .unknown,
        node: HealthSignal = .unknown, awaitsPodNetwork: Bool = false, etcdMember: HealthSignal? = nil,
        etcdMembers: Int = 0, probes: [Probe] = [], quorum: HealthSignal = .unknown, apiServer: HealthSignal = .unknown,
        hubLink: HealthSignal = .unknown
    ) {
        self.network = network
        self.agent = agent
        self.kubelet = kubelet
        self.node = node
        self.awaitsPodNetwork = awaitsPodNetwork
        self.etcdMember = etcdMember
        self.etcdMembers = etcdMembers
        self.probes = probes
        self.quorum = quorum
        self.apiServer = apiServer
        self.hubLink = hubLink
    }
}
