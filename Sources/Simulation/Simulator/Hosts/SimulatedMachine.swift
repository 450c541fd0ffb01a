import ControlLoop
import CorbelAPI
import HostStateMachine

/// A machine: its disk, its power, and the agent that runs on it while it is up.
struct SimulatedMachine: Sendable {
    enum Power { case off, starting, running }

    let name: String
    /// The index of its site in the world, and the key of its HostMachine.
    let site: Int
    let key: ObjectKey
    /// The key of the object by which the hub has the host reset once its site has released it.
    let resetKey: ObjectKey
    /// The keys of its HostMachine, its Machine and its Node, in human-readable form.
    let shownKeys: [String]
    var disk: SimulatedDisk
    var power = Power.off
    /// Whether it never gets power again.
    var isLost = false
    /// Changes whenever the machine starts or goes down, so that events planned for an earlier boot do not happen.
    var boots = 0
    var bootedSlot = Slot.a
    var bootedAt = Timestamp(microseconds: 0)
    /// The boot loader's last write before it started the slot, and the blocks that it was applied to.
    var bootWrite: (write: BootWrite, before: BootBlocks)?
    /// The number of consecutive boots without an agent.
    var failedBoots = 0
    /// The time from which its services are up, if it has any.
    var servesFrom: Timestamp?
    /// The last boot in which the pods ran that provide the network of the others.
    var networkedBoot: Int?
    /// The last boot in which its kubelet wrote the status of its Node.
    var reportedBoot: Int?
    /// Until when its system pod crashes.
    var systemPodFailsUntil = Timestamp(microseconds: 0)
    /// The agent since its last start.
    var agent = SimulatedAgent()
    var agentIsUp = false
    /// The number of agents that have run on it, so that events planned for an earlier one do not happen.
    var agents = 0
    /// When it last reached the hub, and when it last sent a heartbeat.
    var reachedHubAt = Timestamp(microseconds: 0)
    var lastAgentHeartbeat = Timestamp(microseconds: 0)
    /// The steps that currently fail on it.
    var failing: [FallibleStep: ActiveFailure] = [:]
    /// When its kubelet last told the API server that the node is healthy.
    var lastNodeHeartbeat = Timestamp(microseconds: 0)
    var cutOffSince = Timestamp(microseconds: 0)
    var cutOffFromSiteUntil = Timestamp(microseconds: 0)
    var cutOffFromHubUntil = Timestamp(microseconds: 0)
    var diskIsFullUntil = Timestamp(microseconds: 0)
    var diskIsSlowUntil = Timestamp(microseconds: 0)
    var diskSlowness = 1
    /// Until when restarted services are down.
    var servicesDownUntil = Timestamp(microseconds: 0)
    /// How far its clock is ahead of the world's.
    var clockOffset = Duration.zero
    /// When it went down, and whether its own agent caused that.
    var downSince: Timestamp?
    var wasDisruptedVoluntarily = false

    init(name: String, site: Int, cluster: String, image: SlotContent) {
        self.name = name
        self.site = site
        key = HostMachine.key(namespace: SimulatedWorld.namespace, name: ObjectName.machine(name, of: cluster))
        let keys = [key, Machine.key(namespace: key.namespace, name: key.name), Node.key(name: name)]
        shownKeys = keys.map(\.description)
        resetKey = HostMachine.key(namespace: SimulatedWorld.namespace, name: ObjectName.reset(name, of: cluster))
        disk = SimulatedDisk(image: image)
    }

    /// Returns how long work takes that starts now: the disk is slow for a while, and then as fast as ever.
    func time(forWorkOf duration: Duration, from now: Timestamp) -> Duration {
        let slow = max(diskIsSlowUntil - now, .zero)
        let doneMeanwhile = slow / diskSlowness
        return doneMeanwhile >= duration ? duration * diskSlowness : slow + duration - doneMeanwhile
    }

    /// Whether its pods have a network.
    var hasPodNetwork: Bool { networkedBoot == boots }

    /// Whether a step has failed on it, and has not succeeded since.
    var hasFailedStep: Bool { failing.values.contains(where: \.hasStruck) }

    /// The digest of the booted image.
    var digest: String? { disk.digest(of: bootedSlot) }
}

/// A running agent: the host's state machine, and the actions that it has been given.
struct SimulatedAgent: Sendable {
    struct Running {
        var action: HostAction
        var number: Int
    }

    var plan = HostStateMachine()
    /// The rest of the batch after the running action.
    var queue: [HostAction] = []
    var running: Running?
    var performed = 0
    /// When the last requested tick is due.
    var tick: Duration?
    /// The machine's object as the agent last saw it, and the plane that it came from.
    var seen: HostMachine?
    var seenPlane: PlaneID?
    var report: HostReport?
    /// The number of reports so far.
    var reports = 0
    /// The report that was last written, and the version of the machine that it was written over.
    var delivered: Delivery?
    var election: LeaderElection?
    /// Whether the agent stands for election.
    var isCandidate = false

    struct Delivery: Sendable, Hashable {
        var plane: PlaneID
        var version: String
        var report: Int
        var isEtcdLeader: Bool
        var isEtcdHealthy: Bool
        /// The members of the site's etcd.
        var voters: [Int]
        var learners: [Int]
        var numbers: [Int: Int]
    }
}

/// The API server that has a cluster's objects: the hub's or a site's.
enum PlaneID: Sendable, Hashable {
    case hub
    case site(Int)
}
