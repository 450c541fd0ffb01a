import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

/// A hub, sites with machines, the networks between them and the users around, on one thread and in virtual time.
/// Everything that happens follows from the seed.
///
/// The shipped code decides: the reconcilers, their queues and caches, the election, the steps of the pivot and of the
/// link, and each host's state machine. What carries their decisions out is modelled.
struct SimulatedWorld: Sendable {
    static let start = Timestamp(seconds: 1_800_000_000)
    static let namespace = "site"

    let configuration: SimulationConfiguration
    var now: Timestamp = SimulatedWorld.start
    var eventQueue = EventQueue<WorldEvent>()
    var chance: SeededGenerator
    var trace: Trace
    var invariants: [any Invariant] = []
    var violations: [Violation] = []
    var coverage = Coverage()
    /// When the present run began.
    var origin: Timestamp = SimulatedWorld.start
    /// The number of events that have happened.
    var steps = 0

    var hub = SimulatedPlane("hub")
    var sites: [SimulatedSite] = []
    var machines: [SimulatedMachine] = []
    /// The controller process of the hub, and that of each host that leads its site.
    var hubProcess: ControllerProcess?
    var siteProcesses: [ControllerProcess?] = []
    var lives = 0
    /// How images behave, by digest, and exceptions for individual hosts.
    var behaviours: [String: ImageBehaviour] = [:]
    var behavioursOnHost: [String: [String: ImageBehaviour]] = [:]

    /// Recorded only in a rehearsal.
    var timeline: Timeline?
    /// The host that loses its power permanently when a host is disrupted: that host itself, or another.
    var lostWhenDisrupted: [Int: Int] = [:]
    /// The only template with which pods of a workload start from now on, by `namespace/name`; empty if none start.
    var soleTemplates: [String: String] = [:]

    /// The last backup of the hub, and when it was made.
    var backup: (hub: SimulatedPlane, at: Timestamp)?

    // The present faults.
    var hubIsUp = false
    var registryIsDownUntil: Timestamp = SimulatedWorld.start
    var watchDelay = Duration.zero
    var watchesAreSlowUntil: Timestamp = SimulatedWorld.start
    var lossPercent = 0
    var networkIsLossyUntil: Timestamp = SimulatedWorld.start
    var watchesAreDoubledUntil: Timestamp = SimulatedWorld.start
    /// Images of workloads that cannot be pulled, and until when.
    var missingImages: [String: Timestamp] = [:]
    /// How far the hub's clock is ahead.
    var hubClockOffset = Duration.zero
    /// The hub's record of heartbeats since it started, and when that was.
    var heartbeats = HeartbeatTracker<String>(timeout: SimulatedWorld.heartbeatTimeout)
    var hubStartedAt: Timestamp = SimulatedWorld.start
    var heartbeatsAreDueAt: Timestamp = SimulatedWorld.start

    init(seed: UInt64, configuration: SimulationConfiguration, keepsTrace: Bool = false) {
        self.configuration = configuration
        chance = SeededGenerator(seed: seed)
        trace = Trace(from: Self.start, keepsLines: keepsTrace)
        invariants = Invariants.all
        eventQueue.plan(.hubStarts, at: now)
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
        eventQueue.plan(.kubernetes(site: site), at: now + .seconds(10))
        eventQueue.plan(.link(site: site), at: now + .seconds(5))
        for host in first..<machines.count {
            eventQueue.plan(.powerOn(host), at: now + .milliseconds(10))
            var registered = EdgeHost(namespace: Self.namespace, name: machines[host].name)
            registered.isApproved = true
            hub.put(registered, now: now)
        }
        hub.put(edgeCluster(cluster), now: now)
    }

    /// Returns the cluster as a user creates it.
    func edgeCluster(_ cluster: SimulationConfiguration.Cluster) -> EdgeCluster {
        var object = EdgeCluster(namespace: Self.namespace, name: cluster.name)
        object.spec = ["profiles": [["name": "infra", "version": "1.0.0"]], "variables": [:]]
        // Workloads may run everywhere, so that there is room for pods wherever users remove hosts.
        var pools: [JSONValue] = [
            ["name": "masters", "role": "control-plane", "hosts": JSONValue(cluster.controlPlane), "taints": []]
        ]
        if !cluster.workers.isEmpty {
            pools.append(["name": "workers", "role": "worker", "hosts": JSONValue(cluster.workers)])
        }
        object.json["spec", "pools"] = configuration.pools ?? .array(pools)
        object.json["spec", "update"] = configuration.update
        return object
    }

    /// Has another seed decide what happens from now on.
    mutating func begin(anew seed: UInt64, keepsTrace: Bool) {
        chance = SeededGenerator(seed: seed)
        trace = Trace(from: now, keepsLines: keepsTrace)
        steps = 0
        origin = now
    }

    // MARK: Time

    /// Lets the next event happen; returns `false` if there is none.
    mutating func step() -> Bool {
        guard let (moment, event) = eventQueue.take() else { return false }
        steps += 1
        now = max(now, moment)
        handle(event)
        announceNews()
        return true
    }

    /// How often `run` checks its condition.
    private static let lookInterval = Duration.seconds(5)

    /// Lets a duration pass, or stops earlier if a condition holds.
    mutating func run(for duration: Duration, until isDone: ((SimulatedWorld) -> Bool)? = nil) {
        let end = now + duration
        var look = now
        while let next = eventQueue.next, next <= end {
            guard step(), violations.count < 20 else { return }
            guard let isDone, now >= look else { continue }
            if isDone(self) { return }
            look = now + Self.lookInterval
        }
        now = end
    }

    mutating func plan(_ event: WorldEvent, in delay: Duration) { eventQueue.plan(event, at: now + delay) }

    private mutating func handle(_ event: WorldEvent) {
        switch event {
        case .request(let id, let life, let request): carryOut(request, of: id, life)
        case .answer(let id, let life, let news): if isCurrent(id, life) { feed(id, news) }
        case .watch(let id, let life): deliverNews(to: id, life)
        case .tick(let id, let life): handleTick(id, life)
        case .powerOn(let host): powerOn(host)
        case .watchdog(let host, let boot): if machines[host].boots == boot { reset(host) }
        case .agentStarts(let host, let boot): startAgent(on: host, boot)
        case .agentRestarts(let host, let boot): restartAgent(on: host, boot)
        case .actionEnds(let host, let agent, let number): endAction(on: host, agent, number)
        case .agentTick(let host, let agent, let uptime): tickAgent(on: host, agent, uptime)
        case .agentLooks(let host, let agent): look(from: host, agent)
        case .agentChecksHealth(let host, let agent): checkHealth(on: host, agent)
        case .election(let host, let agent): standForElection(host, agent)
        case .dropsDead(let host, let boot): if machines[host].boots == boot { reset(host) }
        case .kubernetes(let site): stepKubernetes(at: site)
        case .link(let site): stepLink(to: site)
        case .hubStarts: startHub()
        case .fault(let fault): inject(fault)
        case .act(let act, let cluster): perform(act, on: cluster)
        }
    }

    mutating func tell(_ line: String) { trace.tell(line, at: now) }

    // MARK: Observing

    /// Shows every invariant what has just happened.
    mutating func observe(_ observation: Observation) {
        var all = invariants
        // The invariants look at the world, which contains them.
        invariants = []
        let broken = judge(observation, by: &all)
        invariants = all
        note(broken)
    }

    /// Has every invariant check a world that has healed and come to rest.
    mutating func observeRest() { note(invariants.flatMap { invariant in invariant.atRest(in: self).map { (invariant.name, $0) } }) }

    private mutating func note(_ broken: [(invariant: String, text: String)]) {
        for (invariant, text) in broken {
            violations.append(Violation(invariant: invariant, text: text, at: now - origin))
            trace.tell("VIOLATION \(invariant): \(text)", at: now)
        }
    }

    /// Returns the violations. The world does not change meanwhile, and is not copied for each invariant.
    private func judge(_ observation: Observation, by invariants: inout [any Invariant]) -> [(invariant: String, text: String)] {
        var broken: [(invariant: String, text: String)] = []
        for index in invariants.indices {
            for text in invariants[index].observe(observation, in: self) { broken.append((invariants[index].name, text)) }
        }
        return broken
    }

    // MARK: What is up

    /// Whether the host's services run: kubelet, and on the control plane etcd and the API server.
    func serves(_ host: Int) -> Bool {
        guard machines[host].power == .running, let from = machines[host].servesFrom, now >= from else { return false }
        return now >= machines[host].servicesDownUntil
    }

    /// Whether a host is cut off from its neighbours, and whether it is cut off from the hub.
    func isCutOffAtSite(_ host: Int) -> Bool { now < machines[host].cutOffFromSiteUntil }
    func isCutOffFromHub(_ host: Int) -> Bool { now < machines[host].cutOffFromHubUntil }

    /// Whether the host's etcd member is alive and can be reached.
    func memberIsAlive(_ host: Int) -> Bool {
        machines[host].disk.hasEtcdMember && serves(host) && !isCutOffAtSite(host) && certificatesAreValid(on: host)
    }

    /// Whether a site's API server answers.
    func isUp(site: Int) -> Bool { sites[site].etcd.hasQuorum { memberIsAlive($0) } }

    /// Whether the API server of a host's site answers it.
    func siteAnswers(_ host: Int) -> Bool { !isCutOffAtSite(host) && isUp(site: machines[host].site) }

    /// Whether Kubernetes on a host still has the certificates of a cluster that its site no longer runs.
    func isOfEarlierCluster(_ host: Int) -> Bool {
        machines[host].disk.isMember && machines[host].disk.life != sites[machines[host].site].lives
    }

    func linkIsUp(to site: Int) -> Bool {
        guard hubIsUp, now >= sites[site].linkIsCutUntil else { return false }
        guard now < sites[site].linkIsRareUntil, sites[site].linkPeriod > .zero else { return true }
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
        guard let digest = machines[host].disk.digest(of: machines[host].bootedSlot) else { return .panics }
        return behaviour(of: digest, on: host)
    }

    func index(of name: String) -> Int? { machines.firstIndex { $0.name == name } }

    // MARK: Planes

    subscript(plane: PlaneID) -> SimulatedPlane {
        switch plane {
        case .hub: hub
        case .site(let site): sites[site].plane
        }
    }

    /// Returns the cluster of a site as the hub knows it, and as the site does.
    func clusterAtHub(_ site: Int) -> EdgeCluster {
        hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)
            ?? EdgeCluster(namespace: Self.namespace, name: sites[site].cluster)
    }
    func clusterAtSite(_ site: Int) -> EdgeCluster? {
        sites[site].plane.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)
    }
}
