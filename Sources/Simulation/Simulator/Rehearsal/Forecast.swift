public import CorbelAPI
public import Revisions

/// What a change will do and what could stop it, as found by a rehearsal.
public struct Forecast: Sendable, Hashable {
    public typealias Estimate = ForecastRecord.Estimate
    public typealias Workload = ForecastRecord.Workload

    /// How long a host is in a phase of its task, such as `Downloading`.
    public struct Phase: Sendable, Hashable {
        public var phase: HostTaskStatus.Phase
        public var duration: Estimate
    }

    public struct Host: Sendable, Hashable {
        public var name: String
        public var impact: Impact
        /// In order. `Prepared` is the wait for the host's turn.
        public var phases: [Phase]
        /// When the host is first disrupted, when its update finishes, and how long its services are down. Times are
        /// measured from the approval.
        public var start: Estimate?
        public var end: Estimate?
        public var down: Estimate?
    }

    public struct Trial: Sendable, Hashable {
        public var scenario: FaultScenario
        public var run: RehearsedRun
        /// The workloads (`namespace/name`) that are down because of the change. Empty for `hostLost`, which would take
        /// them down without the change too.
        public var workloadsDown: [String] {
            if case .hostLost = scenario { return [] }
            return run.workloadsDown
        }

        public init(scenario: FaultScenario, run: RehearsedRun) {
            self.scenario = scenario
            self.run = run
        }
    }

    public internal(set) var cluster: String
    public internal(set) var fromRevision: String
    public internal(set) var toRevision: String
    /// How the update ends if nothing goes wrong.
    public internal(set) var ending: RehearsedRun.Ending
    public private(set) var total: Estimate?
    /// The total time for which the cluster's API is unavailable at its control-plane endpoint, including failovers of
    /// that address. `nil` if the cluster has several control-plane hosts and no such endpoint.
    public let apiDowntime: Estimate?
    /// In the order in which they are disrupted.
    public internal(set) var hosts: [Host]
    /// Sorted by name.
    public let workloads: [Workload]
    public internal(set) var trials: [Trial]
    /// The risks that a rehearsal cannot assess.
    public let notRehearsed: [String]
    /// The durations that were assumed for the steps.
    public internal(set) var durations: StepDurations
    /// The number of earlier updates of the same kind to which the times are scaled.
    public private(set) var precedents = 0
    /// Whether the workloads are those that the site has reported, and not only those of the layers.
    public let usesSiteWorkloads: Bool

    /// - Parameter runs: The runs without a fault scenario; at least one.
    public init(of change: ProposedChange, runs: [RehearsedRun], trials: [Trial]) {
        let plan = change.plan
        durations = change.durations
        cluster = plan.clusterName
        fromRevision = plan.fromRevision ?? ""
        toRevision = plan.toRevision
        ending = runs.first { $0.ending != .completes }?.ending ?? .completes
        total = Estimate(runs.map(\.length))
        usesSiteWorkloads = !change.site.rehearsed.pods.isEmpty
        let hasAddress = change.cluster.network?.controlPlaneEndpoint?.host != nil
        let isAlone = plan.hosts.count { $0.role == .controlPlane } == 1
        apiDowntime = hasAddress || isAlone ? Estimate(runs.map(\.apiDowntime)) : nil
        let hosts = plan.hosts.filter(\.impact.touchesHosts).map { planned in
            let samples = runs.compactMap { run in run.hosts.first { $0.name == planned.name } }
            let starts = samples.compactMap { sample in sample.phases.first { Self.isDisruptive($0.phase) }?.start }
            return Host(
                name: planned.name, impact: planned.impact, phases: Self.phases(in: samples),
                start: Estimate(starts), end: Estimate(samples.compactMap(\.end)),
                down: Estimate(samples.compactMap(\.down)))
        }
        self.hosts = hosts.sorted { ($0.start?.typical ?? .zero) < ($1.start?.typical ?? .zero) }
        workloads = (runs.first?.workloads ?? []).map { first in
            let samples = runs.compactMap { run in run.workloads.first { $0.key == first.key } }
            var workload = Workload()
            workload.kind = first.key.kind.kind
            workload.namespace = first.key.namespace
            workload.name = first.key.name
            workload.pods = first.pods
            workload.stayReady = samples.map(\.least).min() ?? first.least
            workload.mustStay = first.needed
            workload.shortage = Estimate(samples.map(\.short))
            workload.isRemoved = samples.contains(where: \.isRemoved)
            workload.isDown = samples.contains(where: \.isDown)
            return workload
        }
        notRehearsed = change.notRehearsed
        self.trials = trials
    }

    /// Returns the forecast with the times of a cluster's `ProposedChange.precedents`, if the update completes.
    public func scaled(to measured: [Duration]) -> Forecast {
        guard ending == .completes, let scale = TimeScale(rehearsed: total, measured: measured) else { return self }
        var forecast = self
        forecast.total = scale.total
        forecast.precedents = scale.count
        for (index, host) in hosts.enumerated() {
            forecast.hosts[index].start = scale.scaled(host.start)
            forecast.hosts[index].end = scale.scaled(host.end)
        }
        return forecast
    }

    private static func phases(in samples: [RehearsedRun.Host]) -> [Phase] {
        let lengths = samples.map(\.lengths)
        var phases: [HostTaskStatus.Phase] = []
        for phase in samples.first?.phases.map(\.phase) ?? [] where !phases.contains(phase) { phases.append(phase) }
        return phases.compactMap { phase in
            Estimate(lengths.compactMap { $0[phase] }).map { Phase(phase: phase, duration: $0) }
        }
    }

    private static func isDisruptive(_ phase: HostTaskStatus.Phase) -> Bool {
        phase == .rebooting || phase == .applying
    }

    /// Whether the update completes, no fault scenario takes down the API or a workload, no workload is harmed
    /// (`Workload.isHarmed`), and `notRehearsed` is empty.
    public var isSafe: Bool {
        guard ending == .completes, notRehearsed.isEmpty, !workloads.contains(where: \.isHarmed) else { return false }
        return trials.allSatisfy { trial in
            guard trial.workloadsDown.isEmpty else { return false }
            return switch trial.run.ending {
            case .completes: true
            case .halts, .waits: trial.run.isAPIAvailable
            case .violatesAnInvariant: false
            }
        }
    }
}

extension Forecast.Estimate {
    /// Takes the median and the extremes of `durations`; `nil` if there are none.
    init?(_ durations: [Duration]) {
        let sorted = durations.sorted()
        guard let first = sorted.first, let last = sorted.last else { return nil }
        self.init(typical: sorted[sorted.count / 2], atLeast: first, atMost: last)
    }
}
