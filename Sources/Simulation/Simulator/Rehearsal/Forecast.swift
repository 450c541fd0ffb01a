public import CorbelAPI
public import Revisions

/// What a change will do and what could stop it, as found by a rehearsal.
public struct Forecast: Sendable, Hashable {
    public typealias Estimate = UpdateForecast.Estimate
    public typealias Workload = UpdateForecast.Workload

    /// How long a host is in a phase of its task, such as `Downloading`.
    public struct Phase: Sendable, Hashable {
        public var phase: HostTaskStatus.Phase
        public var lasts: Estimate
    }

    public struct Host: Sendable, Hashable {
        public var name: String
        public var impact: String
        /// In order. `Prepared` is the wait for the host's turn.
        public var phases: [Phase]
        /// When the host is first disrupted, when its update finishes, and how long its services are down.
        public var begins: Estimate?
        public var ends: Estimate?
        public var down: Estimate?
    }

    public struct Trial: Sendable, Hashable {
        public var mishap: Mishap
        public var run: RehearsedRun
        /// The workloads (`namespace/name`) that are down because of the change. Those on a host that is lost by itself
        /// would be down without the change too.
        public var workloadsDown: [String] {
            if case .isLost = mishap { return [] }
            return run.workloadsDown
        }

        public init(mishap: Mishap, run: RehearsedRun) {
            self.mishap = mishap
            self.run = run
        }
    }

    public internal(set) var cluster: String
    public internal(set) var fromRevision: String
    public internal(set) var toRevision: String
    /// How the update ends if nothing goes wrong.
    public internal(set) var ending: RehearsedRun.Ending
    public let total: Estimate?
    /// How long in total clients get no answer from the cluster's API: while it has none, or while the host that has
    /// the site's own address is down and no other has taken it. `nil` if the cluster has several control-plane hosts
    /// and no such address.
    public let silence: Estimate?
    /// In the order in which they are disrupted.
    public internal(set) var hosts: [Host]
    /// Sorted by name.
    public let workloads: [Workload]
    public internal(set) var trials: [Trial]
    /// Descriptions of what matters but is not covered by a rehearsal.
    public let notRehearsed: [String]
    /// The durations that were assumed for the steps.
    public internal(set) var durations: StepDurations
    /// The size of the image that hosts fetch, if known and if any do, and the number of these hosts.
    public let imageBytes: Int64?
    public let fetchingHosts: Int

    /// - Parameter runs: The runs without a mishap; at least one.
    public init(of change: ProposedChange, runs: [RehearsedRun], trials: [Trial]) {
        let plan = change.plan
        durations = change.durations
        fetchingHosts = plan.hosts.count { $0.impact == .repave }
        imageBytes = fetchingHosts > 0 ? change.imageBytes : nil
        cluster = plan.clusterName
        fromRevision = plan.fromRevision ?? ""
        toRevision = plan.toRevision
        ending = runs.first { $0.ending != .completes }?.ending ?? .completes
        total = Estimate(runs.map(\.length))
        let hasAddress = change.cluster.json["spec", "network", "controlPlaneEndpoint", "host"] != nil
        let isAlone = plan.hosts.count { $0.host.role == .controlPlane } == 1
        silence = hasAddress || isAlone ? Estimate(runs.map(\.silence)) : nil
        let hosts = plan.hosts.filter(\.impact.touchesHosts).map { planned in
            let ways = runs.compactMap { run in run.hosts.first { $0.name == planned.host.name } }
            let begins = ways.compactMap { way in way.phases.first { Self.isDisruptive($0.phase) }?.begins }
            return Host(
                name: planned.host.name, impact: planned.impact.rawValue, phases: Self.phases(in: ways),
                begins: Estimate(begins), ends: Estimate(ways.compactMap(\.end)),
                down: Estimate(ways.compactMap(\.down)))
        }
        self.hosts = hosts.sorted { ($0.begins?.typical ?? .zero) < ($1.begins?.typical ?? .zero) }
        workloads = (runs.first?.workloads ?? []).map { first in
            let ways = runs.compactMap { run in run.workloads.first { $0.key == first.key } }
            return Workload(
                kind: first.key.kind.kind, namespace: first.key.namespace, name: first.key.name, pods: first.pods,
                least: ways.map(\.least).min() ?? first.least, needed: first.needed, short: Estimate(ways.map(\.short)),
                isRemoved: ways.contains(where: \.isRemoved), isDown: ways.contains(where: \.isDown))
        }
        notRehearsed = change.notRehearsed
        self.trials = trials
    }

    private static func phases(in ways: [RehearsedRun.Host]) -> [Phase] {
        let lengths = ways.map(\.lengths)
        var phases: [HostTaskStatus.Phase] = []
        for phase in ways.first?.phases.map(\.phase) ?? [] where !phases.contains(phase) { phases.append(phase) }
        return phases.compactMap { phase in
            Estimate(lengths.compactMap { $0[phase] }).map { Phase(phase: phase, lasts: $0) }
        }
    }

    private static func isDisruptive(_ phase: HostTaskStatus.Phase) -> Bool {
        phase == .rebooting || phase == .applying
    }

    /// Whether the update completes, every mishap ends well or in a halt that leaves the cluster its API and its
    /// workloads, no workload is harmed (``UpdateForecast/Workload/isHarmed``), and nothing that matters is left out.
    public var isSafe: Bool {
        guard ending == .completes, notRehearsed.isEmpty, !workloads.contains(where: \.isHarmed) else { return false }
        return trials.allSatisfy { trial in
            guard trial.workloadsDown.isEmpty else { return false }
            return switch trial.run.ending {
            case .completes: true
            case .halts, .waits: trial.run.clusterAnswers
            case .violatesAnInvariant: false
            }
        }
    }
}

extension Forecast.Estimate {
    /// Combines a number of runs; `nil` if there are none.
    init?(_ durations: [Duration]) {
        let sorted = durations.sorted()
        guard let first = sorted.first, let last = sorted.last else { return nil }
        self.init(typical: sorted[sorted.count / 2], atLeast: first, atMost: last)
    }
}
