import APIMachinery
import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers
public import Revisions

/// A trial of a change before it is made. A miniature cluster with the user's hosts and pools comes up with the running
/// revision and moves to the requested one, driven by the reconcilers and host agents that ship.
public struct Rehearsal: Sendable {
    private let world: SimulatedWorld
    private let change: ProposedChange
    private var plan: UpdatePlan { change.plan }

    /// The most workloads that are tried with pods that do not come back, and with new pods that do not start.
    private static let workloadLimit = 3

    /// The number of runs without a mishap from which the durations are taken.
    public static let runs = 5
    /// The time after which a rollout that has not ended is abandoned. Its hosts take their steps one after the other,
    /// and some machines need a quarter of an hour to start.
    private static func patience(for change: ProposedChange) -> Duration {
        let steps = change.plan.hosts.flatMap { planned in
            StepDurations.Step.allCases.map { change.durations[$0, of: planned.host.name].atMost }
        }
        return steps.reduce(.seconds(7200 + 300 * change.plan.hosts.count), +)
    }

    private var patience: Duration { Self.patience(for: change) }

    /// How long nothing may happen in a rollout before it counts as waiting. Hosts on trial keep checking their clocks,
    /// which counts as activity, and a refused eviction halts the rollout after the drain timeout.
    private var quiet: Duration {
        let drain = change.cluster.json["spec", "update", "drainTimeout"]?.stringValue
        return max(.seconds(1800), (drain.flatMap(Duration.init(goNotation:)) ?? .zero) + .seconds(300))
    }

    /// - Throws: ``RehearsalRefusal`` if the cluster does not come up in miniature.
    public init(of change: ProposedChange) throws {
        let (cluster, from) = (change.cluster, change.from)
        let hosts = change.plan.hosts.map(\.host)
        let subject = SimulationConfiguration.Cluster(
            cluster.name, controlPlane: hosts.filter { $0.role == .controlPlane }.map(\.name),
            workers: hosts.filter { $0.role == .worker }.map(\.name))
        var configuration = SimulationConfiguration(clusters: [subject])
        // The update would wait forever for probes that nothing here answers.
        let unanswered = change.unansweredProbes
        let revisions = ([from] + change.origins + [change.to]).map { $0.leavingOut(unanswered) }
        configuration.resolver = RehearsedRevisions(revisions: revisions)
        configuration.durations = change.durations
        configuration.update = cluster.updateLimits
        configuration.image = SlotContent(version: from.osVersion, digest: from.hostState.osDigest)
        configuration.pools = Self.pools(of: cluster, serving: hosts)
        var world = SimulatedWorld(seed: 0, configuration: configuration)
        for secret in Self.secrets(of: revisions) { world.sites[0].plane.put(secret, now: world.now) }
        world.run(for: .seconds(2 * 3600)) { $0.isUp }
        guard world.isUp, world.violations.isEmpty else {
            throw RehearsalRefusal(cluster: cluster.name, reasons: world.reasons)
        }
        world.run(for: .seconds(60))
        for (number, origin) in change.origins.enumerated() {
            let hosts = change.plan.hosts.filter { $0.from == origin.name }.map(\.host.name)
            guard world.take(hosts, to: number + 1, within: Self.patience(for: change)) else {
                throw RehearsalRefusal(cluster: cluster.name, reasons: world.reasons)
            }
        }
        if let leader = cluster.etcdLeader.flatMap({ world.index(of: $0) }) { world.lead(by: leader) }
        self.world = world
        self.change = change
    }

    /// Returns the pools with the hosts in service only, without spares.
    private static func pools(of cluster: EdgeCluster, serving hosts: [RolloutHost]) -> JSONValue {
        let pools = cluster.json["spec", "pools"]?.arrayValue ?? []
        return .array(
            pools.map { pool in
                var serving = pool
                for field in ["replicas", "minReplicas", "maxReplicas", "spares"] { serving[field] = nil }
                serving["hosts"] = JSONValue(hosts.filter { $0.pool == pool["name"]?.stringValue }.map(\.name).sorted())
                return serving
            })
    }

    /// Returns Secrets with placeholder values: sensitive values take no part in a rehearsal.
    private static func secrets(of revisions: [ClusterRevision]) -> [Secret] {
        let references = revisions.flatMap(\.variables).compactMap(\.secret)
        return Dictionary(grouping: references, by: \.name).sorted { $0.key < $1.key }.map { name, references in
            var secret = Secret(namespace: SimulatedWorld.namespace, name: name)
            for reference in references {
                secret.json["data", reference.key] = .string(Base64.encode(Array("rehearsed".utf8)))
            }
            return secret
        }
    }

    /// The mishaps worth trying: for each host that the update disrupts, and for what all hosts need.
    public var mishaps: [Mishap] {
        let disrupted = plan.hosts.filter(\.impact.interruptsHosts).map(\.host.name)
        let reboots = plan.hosts.filter { $0.impact == .repave }.map(\.host.name)
        var mishaps = disrupted.map(Mishap.staysAway)
        for host in reboots.prefix(1) { mishaps += [.doesNotStart(host), .isSick(host)] }
        if let first = disrupted.first {
            mishaps += plan.hosts.map(\.host.name).filter { $0 != first }.prefix(1).map { .isLost($0, during: first) }
        }
        if !reboots.isEmpty { mishaps.append(.slowRegistry) }
        let drains = plan.hosts.contains { $0.impact >= .rollingUpgrade }
        if drains { mishaps += world.budgetedWorkloads.prefix(Self.workloadLimit).map(Mishap.podsStayAway) }
        let replaced = change.changedWorkloads.filter { $0.kind != "DaemonSet" }.prefix(Self.workloadLimit)
        return mishaps + replaced.map { .newPodsStayAway($0.path) } + [.noLink]
    }

    // MARK: Runs

    /// Runs the update without a mishap. Every number gives another random run.
    public func run(_ number: Int) -> RehearsedRun { run(seed: UInt64(number), mishap: nil) }

    /// Runs the update with a mishap.
    public func run(_ mishap: Mishap) -> RehearsedRun { run(seed: 1, mishap: mishap) }

    private func run(seed: UInt64, mishap: Mishap?) -> RehearsedRun {
        var world = world
        world.begin(anew: seed, keepsTrace: false)
        world.timeline = Timeline()
        // Have pods counted again, so that the timeline knows the initial state.
        world.sites[0].countedAt = nil
        world.ask(for: change.origins.count + 1) {
            if let mishap { $0.prepare(mishap, digest: change.to.hostState.osDigest) }
        }
        let start = world.now
        if mishap == .noLink { world.sites[0].linkIsCutUntil = world.now + patience * 2 }
        if mishap == .slowRegistry { world.registryIsDownUntil = world.now + .seconds(600) }
        let end = finish(&world)
        // Let the world settle after the end: a lost host is noticed, a cordon is lifted.
        world.run(for: .seconds(300))
        var run = RehearsedRun(of: world, from: start, to: end)
        // The miniature cluster has its own names for updates.
        if let name = world.updateAtSite?.name {
            run.ending = run.ending.mapText { $0.replacing(name, with: change.to.name) }
        }
        return run
    }

    /// Lets the update continue until it has ended, or waits for something that does not happen by itself. Returns when
    /// it ended, or since when it has been waiting.
    private func finish(_ world: inout SimulatedWorld) -> Timestamp {
        var (last, since) = (world.progress, world.now)
        let quiet = quiet
        world.run(for: patience) { world in
            if world.updateHasEnded { return true }
            let progress = world.progress
            if progress != last || world.hasTaskUnderWay { (last, since) = (progress, world.now) }
            return world.now - since >= quiet
        }
        return world.updateHasEnded ? world.now : since
    }
}

/// The reason why a cluster could not be rehearsed.
public struct RehearsalRefusal: Error, Sendable, Hashable, CustomStringConvertible {
    public var cluster: String
    /// How far the miniature cluster came, and what it waited for.
    public var reasons: [String]

    /// Returns the refusal of a shape with the names of the cluster that it was rehearsed for.
    public func resolving(_ names: StandIns) -> RehearsalRefusal {
        RehearsalRefusal(cluster: names.resolving(cluster), reasons: reasons.map(names.resolving))
    }

    public var description: String {
        "the cluster \(cluster) does not come up in the simulation: \(reasons.joined(separator: "; "))"
    }
}

extension SimulatedWorld {
    fileprivate var isUp: Bool {
        let cluster = clusterAtHub(0)
        return cluster.phase == .running && cluster.json["status", "health", "level"]?.stringValue == "Green"
            && cluster.currentRevision != nil
    }

    /// Requests a revision by its number, calls `prepare`, and approves the update that follows.
    fileprivate mutating func ask(for number: Int, prepare: (inout SimulatedWorld) -> Void = { _ in }) {
        perform(.setVariable(RehearsedRevisions.question, "\(number)"), on: nil)
        run(for: .seconds(600)) { $0.openUpdate(of: 0) != nil }
        prepare(&self)
        perform(.approve(downtime: true), on: nil)
        run(for: .seconds(600)) { $0.updateAtSite?.isApproved == true }
    }

    /// Makes a member the leader of etcd, and waits until this is known.
    fileprivate mutating func lead(by host: Int) {
        var etcd = sites[0].etcd
        if etcd.leader != host { etcd.moveLeader(to: host, where: memberIsAlive) }
        sites[0].etcd = etcd
        run(for: .seconds(60))
    }

    /// Updates hosts to a revision and stops there, as an interrupted rollout does. Hosts that precede them in every
    /// rollout are updated too. Returns `false` if they do not get there.
    fileprivate mutating func take(_ hosts: [String], to number: Int, within patience: Duration) -> Bool {
        // The leader's host comes last in its pool.
        if let other = sites[0].etcd.members.first(where: { !hosts.contains(machines[$0].name) }) { lead(by: other) }
        ask(for: number)
        let update = updateAtSite?.name
        run(for: patience) { world in
            hosts.allSatisfy { world.updateAtSite?.hasDisrupted($0) ?? false } || world.updateHasEnded
        }
        // Hosts that have begun finish, and no other host begins.
        perform(.pause, on: nil)
        run(for: patience) { world in
            hosts.allSatisfy { world.updateAtSite?.isThrough(on: $0) ?? false } || world.updateHasEnded
        }
        guard let reached = updateAtSite, reached.name == update, hosts.allSatisfy(reached.isThrough) else {
            return false
        }
        if !updateHasEnded { perform(.abort, on: nil) }
        run(for: .seconds(3600)) { $0.updateHasEnded }
        run(for: .seconds(300))
        return updateHasEnded && violations.isEmpty
    }

    /// The reasons why the cluster is not up.
    fileprivate var reasons: [String] {
        let (original, held) = (clusterAtHub(0), clusterAtSite(0))
        let invariants = violations.map { "\($0.invariant): \($0.text)" }
        let findings = (held ?? original).json["status", "health", "reasons"]?.arrayValue ?? []
        let waits = [original, held].compactMap { $0?.json["status", "waits"]?.arrayValue }.joined()
        let sentences = (findings + waits).compactMap { $0["message"]?.stringValue }
        let conditions = original.conditions.filter { $0.status != .isTrue }.map(\.message).filter { !$0.isEmpty }
        return ["it is \(original.phase.rawValue)"] + invariants + conditions + sentences
    }

    /// Changes whenever a rollout makes progress: the site's revisions of the kinds that are involved.
    fileprivate var progress: [Int] {
        [ClusterUpdate.groupKind, Machine.groupKind, HostMachine.groupKind, Node.groupKind, Pod.groupKind]
            .map(sites[0].plane.revision(of:))
    }

    /// Whether an agent is busy, or about to act on its own.
    fileprivate var hasTaskUnderWay: Bool {
        machines.contains { $0.agentIsUp && ($0.agent.running != nil || $0.agent.tick != nil) }
    }

    /// The last update at the site.
    var updateAtSite: ClusterUpdate? { sites[0].plane.snapshot.lastUpdate(of: sites[0].cluster) }

    fileprivate var updateHasEnded: Bool {
        switch updateAtSite?.phase {
        case .completed, .halted, .aborted, .superseded: true
        case .pendingApproval, .progressing, .paused, nil: false
        }
    }

    fileprivate mutating func prepare(_ mishap: Mishap, digest: String) {
        switch mishap {
        case .staysAway(let host): if let host = index(of: host) { lostWhenDisrupted[host] = host }
        case .isLost(let host, let other):
            if let host = index(of: host), let other = index(of: other) { lostWhenDisrupted[other] = host }
        case .doesNotStart(let host): behavioursOnHost[host] = [digest: .panics]
        case .isSick(let host): behavioursOnHost[host] = [digest: .sick]
        case .podsStayAway(let workload): soleTemplates[workload] = ""
        case .newPodsStayAway(let workload):
            for present in workloads(at: 0) where present.path == workload {
                soleTemplates[workload] = Self.hash(ofTemplate: present)
            }
        case .slowRegistry, .noLink: break
        }
    }

    /// The workloads whose pods are protected by a budget.
    fileprivate var budgetedWorkloads: [String] {
        let budgets = sites[0].plane.snapshot.list(PodDisruptionBudget.self)
        return workloads(at: 0).filter { workload in
            budgets.contains { $0.namespace == workload.namespace && workload.isCovered(by: $0) }
        }.map(\.path)
    }
}

extension ClusterUpdate {
    private func entry(of host: String) -> JSONValue? {
        json["status", "hosts"]?.arrayValue?.first { $0["name"]?.stringValue == host }
    }

    fileprivate func hasDisrupted(_ host: String) -> Bool { entry(of: host)?["beganAt"] != nil }
    fileprivate func isThrough(on host: String) -> Bool { entry(of: host)?["phase"]?.stringValue == "Done" }
}
