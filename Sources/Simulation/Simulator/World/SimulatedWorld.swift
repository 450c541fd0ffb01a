import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

/// A hub, sites with their machines, the networks between them, and users. A world runs on one thread in virtual time,
/// and its seed determines everything.
///
/// Production code makes the decisions: the reconcilers with their queues and caches, leader election, the pivot, the
/// link and each host's state machine. Only their effects are modelled.
struct SimulatedWorld: Sendable {
    static let start = Timestamp(seconds: 1_800_000_000)
    static let namespace = "site"

    let configuration: SimulationConfiguration
    var now: Timestamp = SimulatedWorld.start
    var eventQueue = EventQueue<WorldEvent>()
    var rng: SeededGenerator
    var trace: Trace
    var script = ScriptProgress()
    var invariants: [any Invariant] = []
    var violations: [Violation] = []
    var coverage = Coverage()
    /// When the current run started.
    var origin: Timestamp = SimulatedWorld.start
    /// The number of events processed.
    var steps = 0

    var hub = SimulatedAPIServer("hub")
    var sites: [SimulatedSite] = []
    var machines: [SimulatedMachine] = []
    var provider = SimulatedProvider()
    /// The controller process of the hub, and that of each host that leads its site.
    var hubProcess: ControllerProcess?
    var siteProcesses: [ControllerProcess?] = []
    var processCount = 0
    /// Whether the hub runs the reconcilers of fleet rollouts and quarantines.
    var runsRollouts = false
    /// How images behave, by digest, and exceptions for individual hosts.
    var behaviours: [String: ImageBehaviour] = [:]
    var behavioursOnHost: [String: [String: ImageBehaviour]] = [:]

    /// Recorded only in a rehearsal.
    var timeline: Timeline?
    /// In a rehearsal, maps a host to the host that loses power permanently when the first is disrupted. Both may be
    /// the same.
    var lostWhenDisrupted: [Int: Int] = [:]
    /// In a rehearsal, the hash of the only template whose pods start, by the workload's `namespace/name`. An empty
    /// hash lets no pod start.
    var startableTemplates: [String: String] = [:]

    /// The last backup of the hub, and when it was made.
    var backup: (hub: SimulatedAPIServer, at: Timestamp)?

    // The active faults.
    var hubIsUp = false
    var registryIsDownUntil: Timestamp = SimulatedWorld.start
    var watchDelay = Duration.zero
    var watchesAreSlowUntil: Timestamp = SimulatedWorld.start
    var lossPercent = 0
    var networkIsLossyUntil: Timestamp = SimulatedWorld.start
    var watchesAreDuplicatedUntil: Timestamp = SimulatedWorld.start
    /// Images of workloads that cannot be pulled, and until when.
    var missingImages: [String: Timestamp] = [:]
    /// How far the hub's clock is ahead.
    var hubClockOffset = Duration.zero
    /// The hub's record of heartbeats since it started, and when that was.
    var heartbeats = HeartbeatTracker<String>(timeout: Defaults.heartbeatTimeout)
    var hubStartedAt: Timestamp = SimulatedWorld.start
    var heartbeatsAreDueAt: Timestamp = SimulatedWorld.start

    init(seed: UInt64, configuration: SimulationConfiguration, keepsTrace: Bool = false) {
        self.configuration = configuration
        rng = SeededGenerator(seed: seed)
        trace = Trace(from: Self.start, keepsLines: keepsTrace)
        invariants = configuration.hasProvider ? Invariants.withProvider : Invariants.all
        eventQueue.schedule(.hubStarts, at: now)
        for cluster in configuration.clusters { add(cluster) }
        siteProcesses = machines.map { _ in nil }
    }

    private mutating func add(_ cluster: SimulationConfiguration.Cluster) {
        let site = sites.count
        let first = machines.count
        for name in cluster.machines {
            machines.append(
                SimulatedMachine(name: name, site: site, cluster: cluster.name, image: configuration.image))
        }
        sites.append(SimulatedSite(cluster: cluster.name, hosts: first..<machines.count))
        sites[site].etcd = SimulatedEtcd(hasRoles: cluster.usesDqlite)
        eventQueue.schedule(.kubernetes(site: site), at: now + .seconds(10))
        eventQueue.schedule(.link(site: site), at: now + .seconds(5))
        for host in first..<machines.count {
            // There is no machine until the provider creates one.
            machines[host].isLost = cluster.isProvisioned
            if cluster.isProvisioned { continue }
            eventQueue.schedule(.powerOn(host), at: now + .milliseconds(10))
            var registered = EdgeHost(namespace: Self.namespace, name: machines[host].name)
            registered.isApproved = true
            hub.put(registered, now: now)
        }
        hub.put(edgeCluster(cluster), now: now)
    }

    /// Returns the cluster as a user creates it.
    func edgeCluster(_ cluster: SimulationConfiguration.Cluster) -> EdgeCluster {
        var object = EdgeCluster(namespace: Self.namespace, name: cluster.name)
        object.profiles = [
            ProfileReference {
                $0.name = "infra"
                $0.version = "1.0.0"
            }
        ]
        object.variables = [:]
        var controlPlane = Self.pool("masters", role: .controlPlane, hosts: cluster.controlPlane)
        // Without taints, pods still have a node after users remove the workers.
        controlPlane.taints = []
        let workers = cluster.workers.isEmpty ? [] : [Self.pool("workers", role: .worker, hosts: cluster.workers)]
        object.pools = configuration.pools ?? [controlPlane] + workers
        object.updatePolicy = configuration.updatePolicy
        return cluster.isProvisioned ? Self.provisioned(object) : object
    }

    static func pool(_ name: String, role: HostPool.Role, hosts: [String]) -> HostPool {
        HostPool {
            $0.name = name
            $0.role = role
            $0.hosts = hosts
        }
    }

    /// Starts a new run from the current state, with another seed.
    mutating func reseed(_ seed: UInt64, keepsTrace: Bool) {
        rng = SeededGenerator(seed: seed)
        trace = Trace(from: now, keepsLines: keepsTrace)
        steps = 0
        origin = now
    }

    // MARK: Time

    /// Processes the next event; returns `false` if there is none.
    mutating func step() -> Bool {
        guard let (moment, event) = eventQueue.popFirst() else { return false }
        steps += 1
        now = max(now, moment)
        handle(event)
        scheduleWatchDeliveries()
        return true
    }

    /// Whether the run has so many violations that more would tell nothing.
    var isAbandoned: Bool { violations.count >= 20 }

    /// How often `run(for:until:)` evaluates `isDone`.
    private static let checkInterval = Duration.seconds(5)

    /// Advances the world by `duration`, or until `isDone` returns `true`.
    mutating func run(for duration: Duration, until isDone: ((SimulatedWorld) -> Bool)? = nil) {
        let end = now + duration
        var nextCheck = now
        while let next = eventQueue.next, next <= end {
            guard step(), !isAbandoned else { return }
            guard let isDone, now >= nextCheck else { continue }
            if isDone(self) { return }
            nextCheck = now + Self.checkInterval
        }
        now = end
    }

    mutating func schedule(_ event: WorldEvent, in delay: Duration) { eventQueue.schedule(event, at: now + delay) }

    private mutating func handle(_ event: WorldEvent) {
        switch event {
        case .request(let id, let incarnation, let request): execute(request, of: id, incarnation)
        case .response(let id, let incarnation, let response): if isCurrent(id, incarnation) { feed(id, response) }
        case .watch(let id, let incarnation): deliverWatchEvents(to: id, incarnation)
        case .tick(let id, let incarnation): handleTick(id, incarnation)
        case .powerOn(let host): powerOn(host)
        case .watchdog(let host, let boot): if machines[host].boots == boot { reset(host) }
        case .agentStarts(let host, let boot): startAgent(on: host, boot)
        case .agentRestarts(let host, let boot): restartAgent(on: host, boot)
        case .actionEnds(let host, let agent, let number): endAction(on: host, agent, number)
        case .agentTick(let host, let agent, let uptime): tickAgent(on: host, agent, uptime)
        case .agentPolls(let host, let agent): pollMachine(from: host, agent)
        case .agentChecksHealth(let host, let agent): checkHealth(on: host, agent)
        case .election(let host, let agent): runElection(host, agent)
        case .crashes(let host, let boot): if machines[host].boots == boot { reset(host) }
        case .kubernetes(let site): stepKubernetes(at: site)
        case .link(let site): stepLink(to: site)
        case .hubStarts: startHub()
        case .fault(let fault): inject(fault)
        case .action(let action, let cluster): perform(action, on: cluster)
        case .load(let workers): demandWorkers(workers)
        }
    }

    // MARK: Observing

    /// Passes an observation to every invariant, and records the violations.
    mutating func observe(_ observation: Observation) {
        // The invariants read the world that contains them. Moving them out avoids a copy on each mutation.
        var all = invariants
        invariants = []
        let found = check(observation, with: &all)
        invariants = all
        record(found)
    }

    /// Runs the checks that apply to a converged world.
    mutating func observeConvergence() {
        let found = invariants.flatMap { invariant in
            invariant.checkConverged(self).map { (invariant: invariant.name, text: $0) }
        }
        record(found)
    }

    mutating func recordFailuresOfScript() { record(script.failures.map { (ScriptProgress.invariant, $0) }) }

    private mutating func record(_ found: [(invariant: String, text: String)]) {
        for (invariant, text) in found {
            violations.append(Violation(invariant: invariant, text: text, at: now - origin))
            log("VIOLATION \(invariant): \(text)")
        }
    }

    /// Not mutating, so that the world is not copied for each invariant.
    private func check(
        _ observation: Observation, with invariants: inout [any Invariant]
    ) -> [(invariant: String, text: String)] {
        var found: [(invariant: String, text: String)] = []
        for index in invariants.indices {
            for text in invariants[index].observe(observation, in: self) {
                found.append((invariants[index].name, text))
            }
        }
        return found
    }

    // MARK: Availability

    /// Whether the host's services run: kubelet, and on the control plane etcd and the API server.
    func isAvailable(_ host: Int) -> Bool {
        guard machines[host].power == .running, let from = machines[host].availableFrom, now >= from else {
            return false
        }
        return now >= machines[host].servicesDownUntil
    }

    /// Whether a host is cut off from the other hosts of its site.
    func isCutOffAtSite(_ host: Int) -> Bool {
        now < machines[host].cutOffFromSiteUntil || machines[host].bootedBehaviour == .lacksNetwork
    }

    func isCutOffFromHub(_ host: Int) -> Bool {
        let behaviour = machines[host].bootedBehaviour
        return now < machines[host].cutOffFromHubUntil || behaviour == .lacksNetwork || behaviour == .losesHub
    }

    /// Whether the host's etcd member is alive and can be reached.
    func memberIsAlive(_ host: Int) -> Bool {
        machines[host].disk.hasDatastoreMember && isAvailable(host) && !isCutOffAtSite(host)
            && certificatesAreValid(on: host)
    }

    /// Whether a site's API server is available, which requires etcd's quorum.
    func isUp(site: Int) -> Bool { sites[site].etcd.hasQuorum { memberIsAlive($0) } }

    /// Whether a host can reach its site's API server.
    func canReachSite(_ host: Int) -> Bool { !isCutOffAtSite(host) && isUp(site: machines[host].site) }

    /// Whether Kubernetes on a host still has the certificates of a cluster that its site no longer runs.
    func isOfEarlierCluster(_ host: Int) -> Bool {
        machines[host].disk.isMember && machines[host].disk.siteIncarnation != sites[machines[host].site].incarnation
    }

    func linkIsUp(to site: Int) -> Bool {
        guard hubIsUp, now >= sites[site].linkIsCutUntil else { return false }
        guard now < sites[site].linkIsIntermittentUntil, sites[site].linkPeriod > .zero else { return true }
        return (now - Self.start).milliseconds % sites[site].linkPeriod.milliseconds < 120_000
    }

    /// Returns the time of day by the clock of a host, or of the hub if `host` is `nil`.
    func wallClock(of host: Int?) -> Timestamp {
        if let host { now + machines[host].clockOffset } else { now + hubClockOffset }
    }

    func behaviour(of digest: String, on host: Int) -> ImageBehaviour {
        if behaviours.isEmpty, behavioursOnHost.isEmpty { return .good }
        return behavioursOnHost[machines[host].name]?[digest] ?? behaviours[digest] ?? .good
    }

    /// Returns how the system that is booted on the host behaves.
    func behaviour(on host: Int) -> ImageBehaviour {
        guard let digest = machines[host].digest else { return .panics }
        return behaviour(of: digest, on: host)
    }

    /// Returns the machine with a name, or else the provider's machine at that name's position.
    func index(of name: String) -> Int? {
        if let exact = machines.firstIndex(where: { $0.name == name }) { return exact }
        guard configuration.hasProvider else { return nil }
        return machines.firstIndex { EdgeCluster.position(of: $0.name) == EdgeCluster.position(of: name) }
    }

    // MARK: API servers

    subscript(server: APIServerID) -> SimulatedAPIServer {
        switch server {
        case .hub: hub
        case .site(let site): sites[site].apiServer
        }
    }

    /// Returns the cluster of a site as the hub knows it; an empty one if the hub has none.
    func clusterAtHub(_ site: Int) -> EdgeCluster {
        hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)
            ?? EdgeCluster(namespace: Self.namespace, name: sites[site].cluster)
    }
    func clusterAtSite(_ site: Int) -> EdgeCluster? {
        sites[site].apiServer.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)
    }
}
