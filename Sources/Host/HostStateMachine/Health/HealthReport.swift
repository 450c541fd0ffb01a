public import CorbelAPI

/// The state of one health signal. An unknown signal does not count as failing.
public enum HealthSignal: Sendable, Hashable {
    case healthy
    /// The cause in a few words, such as `not responding`; empty for a component that is merely not ready.
    case failing(String)
    case unknown
}

/// The agent's view of its host and of the cluster at one moment.
public struct HealthReport: Sendable, Hashable {
    /// An additional check of the host, such as whether its own API server is ready.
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
    /// Whether the user's stages have succeeded: those of this boot, and the last run of `reconcile`.
    public var stages = HealthSignal.healthy
    /// Whether this boot tries new stages in the slot that the host ran before.
    public var hasNewStages = false
    /// Whether the distribution's service that runs the node's pods is active. This needs no API server.
    public var nodeService: HealthSignal
    /// Whether the host's Node is Ready. Only a responding API server can tell.
    public var node: HealthSignal
    /// Whether the Node is not Ready only because the pod network, which a layer installs, is missing.
    public var awaitsPodNetwork: Bool
    /// Whether the system pods of DaemonSets on the host's Node, such as kube-proxy, are ready. It is healthy if there
    /// are none.
    public var systemPods = HealthSignal.healthy
    /// The host's own datastore member; `nil` if the host has none.
    public var datastoreMember: HealthSignal?
    /// The number of datastore members. A lone member is its own quorum.
    public var datastoreMembers: Int
    public var probes: [Probe]

    /// Whether the datastore has a leader.
    public var quorum: HealthSignal
    /// The alarm because of which the datastore refuses writes, if any.
    public var datastoreAlarm: DatastoreStatus.Alarm?
    /// Whether any API server of the cluster is ready, and no alarm keeps it from writing.
    public var apiServer: HealthSignal

    /// Whether the host reaches the hub by itself.
    public var hub = HealthSignal.unknown
    /// Whether another host of the site reaches the hub; `nil` if none has told.
    public var neighbourReachesHub: Bool?

    /// The name of ``nodeService`` in messages.
    public var nodeServiceName = "node service"
    /// The name of the datastore in messages.
    public var datastoreName = "datastore"

    public init(
        network: HealthSignal = .unknown, agent: HealthSignal = .unknown, nodeService: HealthSignal = .unknown,
        node: HealthSignal = .unknown, awaitsPodNetwork: Bool = false, datastoreMember: HealthSignal? = nil,
        datastoreMembers: Int = 0, probes: [Probe] = [], quorum: HealthSignal = .unknown,
        apiServer: HealthSignal = .unknown
    ) {
        self.network = network
        self.agent = agent
        self.nodeService = nodeService
        self.node = node
        self.awaitsPodNetwork = awaitsPodNetwork
        self.datastoreMember = datastoreMember
        self.datastoreMembers = datastoreMembers
        self.probes = probes
        self.quorum = quorum
        self.apiServer = apiServer
    }
}
