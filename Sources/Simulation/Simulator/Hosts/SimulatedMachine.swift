import ControlLoop
import CorbelAPI
import HostStateMachine

/// A machine: its disk, its power, and the agent that runs on it while it is up.
struct SimulatedMachine: Sendable {
    enum Power { case off, starting, running }

    private(set) var name = ""
    /// The index of its site in the world, and the key of its HostMachine.
    let site: Int
    private(set) var key = HostMachine.key(name: "")
    /// The key of the HostMachine through which the hub resets the host after its site has released it.
    private(set) var resetKey = HostMachine.key(name: "")
    /// The keys of its HostMachine, Machine and Node, as they appear in `RecordedWait.on`.
    private(set) var keyDescriptions: [String] = []
    var disk: SimulatedDisk
    var power = Power.off
    /// Whether it never gets power again.
    var isLost = false
    /// Incremented on every boot and shutdown, which invalidates the events scheduled for an earlier boot.
    var boots = 0
    var bootedSlot = Slot.a
    /// How the system of this boot behaves, and how the previous boot ended.
    var bootedBehaviour = ImageBehaviour.good
    var failedBoot = FailedBoot.neverStarted
    var bootedAt = Timestamp(microseconds: 0)
    /// The boot loader's last write before it started the slot, and the blocks that it was applied to.
    var bootWrite: (write: BootWrite, before: BootBlocks)?
    /// The number of consecutive boots without an agent.
    var failedBoots = 0
    /// When its services become available; `nil` if it runs none.
    var availableFrom: Timestamp?
    /// The last boot in which its CNI pods started.
    var networkedBoot: Int?
    /// The last boot in which its kubelet wrote the status of its Node.
    var reportedBoot: Int?
    /// Until when its system pod crashes.
    var systemPodFailsUntil = Timestamp(microseconds: 0)
    /// The agent since its last start.
    var agent = SimulatedAgent()
    var agentIsUp = false
    /// Incremented on every start of the agent, which invalidates the events scheduled for an earlier process.
    var agents = 0
    /// When the agent last reached the hub, and when it last sent a heartbeat.
    var reachedHubAt = Timestamp(microseconds: 0)
    var lastAgentHeartbeat = Timestamp(microseconds: 0)
    /// The steps that currently fail on it.
    var failing: [FallibleStep: ActiveFailure] = [:]
    /// When its kubelet last reported the Node as healthy.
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
    /// How long the user who has last asked for a power-off leaves the machine off.
    var plannedAbsence: Duration?

    init(name: String, site: Int, cluster: String, image: SlotContent) {
        self.site = site
        disk = SimulatedDisk(image: image)
        rename(to: name, in: cluster)
    }

    /// A provider's successive machines at one position of a pool share one of these, under different names.
    mutating func rename(to name: String, in cluster: String) {
        self.name = name
        key = HostMachine.key(namespace: SimulatedWorld.namespace, name: ObjectName.machine(name, of: cluster))
        let keys = [key, Machine.key(namespace: key.namespace, name: key.name), Node.key(name: name)]
        keyDescriptions = keys.map(\.description)
        resetKey = HostMachine.key(namespace: SimulatedWorld.namespace, name: ObjectName.reset(name, of: cluster))
    }

    /// Returns how long work that starts at `now` takes. It is slower by `diskSlowness` until `diskIsSlowUntil`.
    func time(forWorkOf duration: Duration, from now: Timestamp) -> Duration {
        let slow = max(diskIsSlowUntil - now, .zero)
        let doneMeanwhile = slow / diskSlowness
        return doneMeanwhile >= duration ? duration * diskSlowness : slow + duration - doneMeanwhile
    }

    /// Whether its pods have a network.
    var hasPodNetwork: Bool { networkedBoot == boots }

    /// Whether a step has failed on it, and has not succeeded since.
    var hasFailedStep: Bool { failing.values.contains(where: \.hasFailed) }

    /// The digest of the booted image.
    var digest: String? { disk.digest(of: bootedSlot) }
}
