import APIMachinery
import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
public import Revisions

/// A simulation of a change before it is made. A cluster with the user's hosts and pools comes up with the current
/// revision and is updated to the new one, by the production reconcilers and host state machines.
public struct Rehearsal: Sendable {
    private let world: SimulatedWorld
    private let change: ProposedChange
    private var plan: UpdatePlan { change.plan }

    /// The maximum number of workloads for each of `evictedPodsNotReady` and `newPodsNotReady`.
    private static let workloadLimit = 3

    /// The number of runs without a fault scenario, from which durations are estimated.
    public static let runs = 5
    /// Returns how long a rollout may take. It grows with the steps' durations, since hosts update one at a time and
    /// some machines need a quarter of an hour to boot.
    private static func timeout(for change: ProposedChange) -> Duration {
        let steps = change.plan.hosts.flatMap { planned in
            StepDurations.Step.allCases.map { change.durations[$0, of: planned.name].atMost }
        }
        return steps.reduce(.seconds(7200 + 300 * change.plan.hosts.count), +)
    }

    private var timeout: Duration { Self.timeout(for: change) }

    /// How long a rollout may make no progress before it counts as waiting. It exceeds the drain timeout, so that a
    /// blocked eviction counts as a halt.
    private var idleTimeout: Duration { max(.seconds(1800), change.cluster.updatePolicy.drainTimeout + .seconds(300)) }

    /// - Throws: ``RehearsalError`` if the simulated cluster does not come up.
    public init(of change: ProposedChange) throws {
        let (cluster, from) = (change.cluster, change.from)
        let hosts = change.plan.hosts
        var subject = SimulationConfiguration.Cluster(
            cluster.name, controlPlane: hosts.filter { $0.role == .controlPlane }.map(\.name),
            workers: hosts.filter { $0.role == .worker }.map(\.name))
        subject.usesDqlite = cluster.memberDetails.contains { $0.datastoreRole != nil }
        var configuration = SimulationConfiguration(clusters: [subject])
        let revisions = ([from] + change.origins + [change.to]).map(change.withoutStorageWaits)
        configuration.resolver = RehearsedRevisions(revisions: revisions)
        configuration.durations = change.durations.assuming(workers: subject.workers)
        configuration.podStartTimes = PodStartTimes(of: change.site)
        configuration.updatePolicy = UpdatePolicy(json: cluster.updateLimits ?? [:])
        configuration.image = SlotContent(version: from.osVersion, digest: from.hostState.osDigest)
        configuration.pools = Self.pools(of: cluster, limitedTo: hosts)
        var world = Self.provision(configuration, secrets: Self.secrets(of: revisions, cluster: cluster.name))
        guard world.isUp, world.violations.isEmpty else {
            throw RehearsalError(cluster: cluster.name, reasons: world.reasons)
        }
        world.run(for: .seconds(60))
        world.spreadVolumes()
        for (number, origin) in change.origins.enumerated() {
            let hosts = change.plan.hosts.filter { $0.fromRevision == origin.name }.map(\.name)
            guard world.partiallyUpdate(hosts, to: number + 1, within: Self.timeout(for: change)) else {
                throw RehearsalError(cluster: cluster.name, reasons: world.reasons)
            }
        }
        world.adopt(change.site.rehearsed)
        if let leader = cluster.datastoreLeader.flatMap({ world.index(of: $0) }) {
            world.moveDatastoreLeader(to: leader)
        }
        self.world = world
        self.change = change
    }

    /// Returns a world in which the cluster has come up, or has had the time to.
    ///
    /// A control plane gets its default taint only if the cluster has workers when it is created, and the spec does not
    /// tell whether it had. If the workloads find no place with the taint, the real cluster cannot have it. The
    /// site's report replaces this guess.
    private static func provision(_ configuration: SimulationConfiguration, secrets: [Secret]) -> SimulatedWorld {
        var world = SimulatedWorld(seed: 0, configuration: configuration)
        for secret in secrets { world.sites[0].apiServer.put(secret, now: world.now) }
        world.run(for: .seconds(2 * 3600)) { $0.isUp }
        guard !world.isUp, var pools = configuration.pools, pools.count > 1,
            let index = pools.firstIndex(where: { $0.role == .controlPlane && $0.taints == nil })
        else { return world }
        var untainted = configuration
        pools[index].taints = []
        untainted.pools = pools
        return provision(untainted, secrets: secrets)
    }

    /// Returns the cluster's pools with only `hosts`, and without spares or replica limits.
    private static func pools(of cluster: EdgeCluster, limitedTo hosts: [PlanRecord.Host]) -> [HostPool] {
        cluster.pools.map { original in
            var pool = original
            pool.requestedReplicas = nil
            pool.minimum = nil
            pool.maximum = nil
            pool.spares = []
            pool.machineTemplate = nil
            pool.autoscaling = nil
            pool.hosts = hosts.filter { $0.pool == original.name }.map(\.name).sorted()
            return pool
        }
    }

    /// Returns Secrets with placeholder values: sensitive values take no part in a rehearsal.
    private static func secrets(of revisions: [ClusterRevision], cluster: String) -> [Secret] {
        var keys: [String: [String]] = [:]
        for (owner, own) in revisions.flatMap(\.secretKeys) {
            keys[ObjectName.layerSecret(owner, of: cluster), default: []] += own
        }
        return keys.sorted { $0.key < $1.key }.map { name, keys in
            var secret = Secret(namespace: SimulatedWorld.namespace, name: name)
            // The value is valid Base64, because it may fill the `data` of a Secret.
            for key in keys { secret.json["data", key] = .string(Base64.encode(Array("rehearse".utf8))) }
            return secret
        }
    }

    /// The fault scenarios that are relevant to this update.
    public var scenarios: [FaultScenario] {
        let disrupted = plan.hosts.filter(\.impact.interruptsHosts).map(\.name)
        let reboots = plan.hosts.filter { $0.impact == .repave }.map(\.name)
        var scenarios = disrupted.map(FaultScenario.hostStaysDown)
        for host in reboots.prefix(1) { scenarios += [.imageDoesNotStart(host), .imageUnhealthy(host)] }
        if let first = disrupted.first {
            scenarios += plan.hosts.map(\.name).filter { $0 != first }.prefix(1).map { .hostLost($0, during: first) }
        }
        if !reboots.isEmpty { scenarios.append(.registryDown) }
        let drains = plan.hosts.contains { $0.impact >= .rollingUpgrade }
        if drains {
            scenarios += world.budgetedWorkloads.prefix(Self.workloadLimit).map(FaultScenario.evictedPodsNotReady)
        }
        let replaced = change.changedWorkloads.prefix(Self.workloadLimit)
        return scenarios + replaced.map { .newPodsNotReady($0.path) } + [.linkDown]
    }

    // MARK: Runs

    /// Runs the update without a fault scenario, with `number` as the seed.
    public func run(_ number: Int) -> RehearsedRun { run(seed: UInt64(number), scenario: nil) }

    /// Runs the update with a fault scenario.
    public func run(_ scenario: FaultScenario) -> RehearsedRun { run(seed: 1, scenario: scenario) }

    private func run(seed: UInt64, scenario: FaultScenario?) -> RehearsedRun {
        var world = world
        world.reseed(seed, keepsTrace: false)
        world.timeline = Timeline()
        world.timeline?.isTimed = scenario == nil
        // Force a recount of pods, so that the timeline has the initial state.
        world.sites[0].countedAt = nil
        // The revert of an update whose only host has rolled back: the cluster runs its target already.
        guard !change.origins.isEmpty || change.from.content != change.to.content else {
            var run = RehearsedRun(of: world, from: world.now, to: world.now)
            run.ending = .completes
            return run
        }
        let pool = change.plan.hosts.first { $0.impact == .repave }?.poolID
        let approval = world.requestRevision(change.origins.count + 1) {
            if let scenario { $0.prepare(scenario, digest: change.to.forPool(pool).hostState.osDigest) }
        }
        if scenario == .linkDown { world.sites[0].linkIsCutUntil = world.now + timeout * 2 }
        if scenario == .registryDown { world.registryIsDownUntil = world.now + .seconds(600) }
        let end = runToEnd(&world)
        // The update's own times are those that a real update is compared with.
        let start = world.updateAtSite?.startedAt ?? approval
        world.timeline?.isTimed = false
        // Let the world settle after the end: a lost host is noticed, a cordon is lifted.
        world.run(for: .seconds(300))
        var run = RehearsedRun(of: world, from: start, to: max(start, end))
        // The simulated update has a different name from the real one.
        if let name = world.updateAtSite?.name {
            run.ending = run.ending.mapText { $0.replacing(name, with: change.to.name) }
        }
        return run
    }

    /// Runs until the update has ended or has been idle for `idleTimeout`. Returns when it ended, or since when it has
    /// been idle.
    private func runToEnd(_ world: inout SimulatedWorld) -> Timestamp {
        var (last, since) = (world.progress, world.now)
        let idleTimeout = idleTimeout
        world.run(for: timeout) { world in
            if world.updateHasEnded { return true }
            let progress = world.progress
            if progress != last || world.hasActiveAgent { (last, since) = (progress, world.now) }
            return world.now - since >= idleTimeout
        }
        return world.updateHasEnded ? world.updateAtSite?.completedAt ?? world.now : since
    }
}

extension SimulatedWorld {
    fileprivate var isUp: Bool {
        let cluster = clusterAtHub(0)
        return cluster.phase == .running && cluster.health?.level == .green && cluster.currentRevision != nil
    }

    /// Schedules the pods that have volumes again, now that all hosts have joined. Otherwise the order in which the
    /// simulated hosts joined would decide whether replicas share a host, and so whether their budget blocks its drain.
    fileprivate mutating func spreadVolumes() {
        let pods = sites[0].volumeNodes.keys.sorted()
        guard !pods.isEmpty else { return }
        sites[0].volumeNodes = [:]
        for pod in pods { sites[0].apiServer.forceDelete(pod, now: now) }
        run(for: .seconds(3600)) { world in
            world.isUp && pods.allSatisfy { world.sites[0].apiServer.snapshot[$0].map { Pod($0).isReady } ?? false }
        }
    }

    /// Requests a revision by its number, calls `prepare`, and approves the update that follows. Returns the time of
    /// the approval, once the site has received it.
    @discardableResult
    fileprivate mutating func requestRevision(
        _ number: Int, prepare: (inout SimulatedWorld) -> Void = { _ in }
    ) -> Timestamp {
        perform(.setVariable(RehearsedRevisions.variable, "\(number)"), on: nil)
        run(for: .seconds(600)) { $0.openUpdate(of: 0) != nil }
        prepare(&self)
        perform(.approve(downtime: true), on: nil)
        let approvedAt = now
        run(for: .seconds(600)) { $0.updateAtSite?.isApproved == true }
        return approvedAt
    }

    /// Makes `host` etcd's leader, and waits for the agents to report it.
    fileprivate mutating func moveDatastoreLeader(to host: Int) {
        var etcd = sites[0].etcd
        if etcd.leader != host { etcd.moveLeader(to: host, where: memberIsAlive) }
        sites[0].etcd = etcd
        run(for: .seconds(60))
    }

    /// Updates `hosts` to a revision and aborts, which reproduces an interrupted rollout. Hosts that precede them in
    /// the rollout order are updated too. Returns `false` on failure.
    fileprivate mutating func partiallyUpdate(_ hosts: [String], to number: Int, within timeout: Duration) -> Bool {
        // The leader's host comes last in its pool.
        if let other = sites[0].etcd.voters.first(where: { !hosts.contains(machines[$0].name) }) {
            moveDatastoreLeader(to: other)
        }
        requestRevision(number)
        let update = updateAtSite?.name
        run(for: timeout) { world in
            hosts.allSatisfy { world.updateAtSite?.hasDisrupted($0) ?? false } || world.updateHasEnded
        }
        // Hosts that have started finish, and no other host starts.
        perform(.pause, on: nil)
        run(for: timeout) { world in
            hosts.allSatisfy { world.updateAtSite?.isDone(on: $0) ?? false } || world.updateHasEnded
        }
        guard let reached = updateAtSite, reached.name == update, hosts.allSatisfy(reached.isDone) else {
            return false
        }
        if !updateHasEnded { perform(.abort, on: nil) }
        run(for: .seconds(3600)) { $0.updateHasEnded }
        run(for: .seconds(300))
        return updateHasEnded && violations.isEmpty
    }

    /// The reasons why the cluster is not up.
    fileprivate var reasons: [String] {
        let (original, siteCopy) = (clusterAtHub(0), clusterAtSite(0))
        let invariants = violations.map { "\($0.invariant): \($0.text)" }
        let findings = (siteCopy ?? original).health?.findings ?? []
        let waits = original.waits + (siteCopy?.waits ?? [])
        let messages: [String] = findings.map { $0.message } + waits.map { $0.message }
        let conditions = original.conditions.filter { $0.status != .isTrue }.map(\.message).filter { !$0.isEmpty }
        return ["it is \(original.phase.rawValue)"] + invariants + conditions + messages
    }

    /// Changes whenever a rollout makes progress: the site's revisions of the kinds that are involved.
    fileprivate var progress: [Int] {
        [ClusterUpdate.groupKind, Machine.groupKind, HostMachine.groupKind, Node.groupKind, Pod.groupKind]
            .map(sites[0].apiServer.revision(of:))
    }

    /// Whether an agent is busy, or about to act on its own.
    fileprivate var hasActiveAgent: Bool {
        machines.contains { $0.agentIsUp && ($0.agent.running != nil || $0.agent.tick != nil) }
    }

    /// The last update at the site.
    var updateAtSite: ClusterUpdate? { sites[0].apiServer.snapshot.lastUpdate(of: sites[0].cluster) }

    fileprivate var updateHasEnded: Bool {
        switch updateAtSite?.phase {
        case .completed, .halted, .aborted, .superseded: true
        case .pendingApproval, .progressing, .paused, nil: false
        }
    }

    fileprivate mutating func prepare(_ scenario: FaultScenario, digest: String) {
        switch scenario {
        case .hostStaysDown(let host): if let host = index(of: host) { lostWhenDisrupted[host] = host }
        case .hostLost(let host, let other):
            if let host = index(of: host), let other = index(of: other) { lostWhenDisrupted[other] = host }
        case .imageDoesNotStart(let host): behavioursOnHost[host] = [digest: .panics]
        case .imageUnhealthy(let host): behavioursOnHost[host] = [digest: .unhealthy]
        case .evictedPodsNotReady(let workload): startableTemplates[workload] = ""
        case .newPodsNotReady(let workload):
            for present in workloads(at: 0) where present.path == workload {
                startableTemplates[workload] = Self.hash(ofTemplate: present)
            }
        case .registryDown, .linkDown: break
        }
    }

    /// The workloads whose pods are protected by a budget.
    fileprivate var budgetedWorkloads: [String] {
        let budgets = sites[0].apiServer.snapshot.list(PodDisruptionBudget.self)
        return workloads(at: 0).filter { workload in
            workload.kind != "DaemonSet"
                && budgets.contains { $0.namespace == workload.namespace && workload.isCovered(by: $0) }
        }.map(\.path)
    }
}

extension ClusterUpdate {
    fileprivate func hasDisrupted(_ host: String) -> Bool { status(ofHost: host)?.startedAt != nil }
    fileprivate func isDone(on host: String) -> Bool { status(ofHost: host)?.phase == .done }
}
