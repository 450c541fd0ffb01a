public import CorbelAPI

/// How long the steps of an update take on each host. The sources are, in this order: the host's own history, that of
/// the cluster's other hosts, that of similar clusters, and ``defaults``.
public struct StepDurations: Sendable, Hashable {
    public typealias Step = ForecastRecord.Step.Name

    public struct Entry: Sendable, Hashable {
        public var atLeast: Duration
        public var atMost: Duration
        /// How often the step was observed; 0 for a default.
        public var observations: Int
        /// Whether the observations are those of similar clusters.
        public var isBorrowed = false

        public var range: ClosedRange<Duration> { atLeast...atMost }
    }

    /// Only this many of the newest observations of a step count.
    private static let observationLimit = 60
    /// The range of fewer observations than this is widened by a fifth at both ends.
    private static let fewObservations = 5

    private var entries: [Step: Entry]
    /// The observations by host name, because the hardware of hosts may differ.
    private var hostEntries: [String: [Step: Entry]] = [:]

    /// Creates durations that were not observed.
    ///
    /// - Parameter seconds: The range of each step.
    public init(seconds: [Step: ClosedRange<Int>]) {
        entries = seconds.mapValues {
            Entry(atLeast: .seconds($0.lowerBound), atMost: .seconds($0.upperBound), observations: 0)
        }
    }

    /// Creates the durations of a group of similar clusters.
    ///
    /// - Parameter seconds: The range of some steps. The others have their ``defaults``.
    init(borrowing seconds: [Step: ClosedRange<Int>]) {
        entries = Self.defaults.entries
        for (step, entry) in StepDurations(seconds: seconds).entries {
            entries[step] = Entry(atLeast: entry.atLeast, atMost: entry.atMost, observations: 1, isBorrowed: true)
        }
    }

    /// The durations assumed for a cluster without history. They are the ranges measured on real Kubernetes
    /// (docs/development/benchmarks.md), with time added to `restart` for the firmware and the kernel.
    public static let defaults = StepDurations(seconds: [
        .download: 20...120, .write: 10...90, .drain: 2...10, .restart: 17...50, .validate: 75...110,
        .upgrade: 120...165, .reconfigure: 5...25,
    ])

    /// How long the step takes on any host of the cluster.
    public subscript(step: Step) -> Entry {
        entries[step] ?? Entry(atLeast: .zero, atMost: .zero, observations: 0)
    }

    /// How long the step takes on a host, or on any host if this one has no history.
    public subscript(step: Step, of host: String) -> Entry { hostEntries[host]?[step] ?? self[step] }

    /// Returns the durations with a default for the upgrade of workers that have no history. They upgrade no control
    /// plane, so the durations of other hosts say nothing about them.
    public func assuming(workers: [String]) -> StepDurations {
        var durations = self
        let upgrade = Entry(atLeast: .seconds(2), atMost: .seconds(5), observations: 0)
        for host in workers where hostEntries[host]?[.upgrade] == nil {
            durations.hostEntries[host, default: [:]][.upgrade] = upgrade
        }
        return durations
    }

    /// Returns how long a host is unavailable at most for an impact, from the end of its drain.
    func maximumDowntime(for impact: Impact) -> Duration {
        let steps: [Step] = impact >= .reboot ? [.restart, .validate] : [.upgrade]
        return steps.reduce(.zero) { $0 + self[$1].atMost }
    }

    /// Where the durations come from.
    public var source: ForecastRecord.DurationSource {
        if ownSteps.isEmpty { return borrowedSteps.isEmpty ? .defaults : .similarClusters }
        return ownSteps == Step.allCases ? .history : .mixed
    }

    /// The steps that the cluster has been through itself.
    public var ownSteps: [Step] { Step.allCases.filter { self[$0].observations > 0 && !self[$0].isBorrowed } }

    /// The steps that only similar clusters have been through.
    public var borrowedSteps: [Step] { Step.allCases.filter { self[$0].isBorrowed } }

    /// Returns the durations with those of similar clusters in place of the defaults. A cluster is similar if it has
    /// had an update of one of the same profiles, which suggests the same images and the same kind of machine.
    ///
    /// - Parameter updates: Completed updates of the project.
    public func borrowing(for cluster: EdgeCluster, from updates: [ClusterUpdate]) -> StepDurations {
        let profiles = Set(cluster.profiles.map { $0.name })
        let similar = StepDurations(
            observedIn: updates.filter { update in
                update.clusterName != cluster.name && update.plan.layers.contains { profiles.contains($0.profile) }
            })
        var durations = self
        for step in similar.ownSteps where self[step].observations == 0 {
            durations.entries[step] = similar[step]
            durations.entries[step]?.isBorrowed = true
        }
        return durations
    }
}

extension StepDurations {
    /// Creates the durations from a cluster's updates, as `status.hosts[].phases` records them.
    ///
    /// Outliers are ignored: a step that took more than four times the host's median, for example because the link was
    /// down, and a download that took no time because the host had the image.
    ///
    /// - Parameter updates: The updates of one cluster.
    public init(observedIn updates: [ClusterUpdate]) {
        var observed: [Step: [(host: String, duration: Duration)]] = [:]
        var workers: Set<String> = []
        for update in updates.sortedByStart.reversed() {
            let upgrades = update.plan.layers.contains { $0.type == .k8s && $0.impact >= .rollingUpgrade }
            workers.formUnion(update.plan.hosts.filter { $0.role == .worker }.map { $0.name })
            for host in update.hostStatuses {
                for (step, duration) in Self.steps(of: host, upgrades: upgrades, in: update.plan) {
                    observed[step, default: []].append((host.name, duration))
                }
            }
        }
        entries = Self.defaults.entries
        for (step, all) in observed {
            let byHost = Dictionary(grouping: all, by: \.host).mapValues { Self.withoutOutliers($0.map(\.duration)) }
            for (host, durations) in byHost { hostEntries[host, default: [:]][step] = Self.entry(durations) }
            // A worker has no control plane to upgrade, so it says nothing about hosts that have one.
            let typical = all.filter { step != .upgrade || !workers.contains($0.host) }
            let recent = typical.prefix(Self.observationLimit).filter {
                byHost[$0.host]?.contains($0.duration) ?? false
            }
            entries[step] = Self.entry(recent.map(\.duration)) ?? entries[step]
        }
    }

    /// Returns a host's recent durations, up to four times their median.
    private static func withoutOutliers(_ durations: [Duration]) -> [Duration] {
        let recent = durations.prefix(observationLimit)
        let sorted = recent.sorted()
        guard !sorted.isEmpty else { return [] }
        return recent.filter { $0 <= sorted[(sorted.count - 1) / 2] * 4 }
    }

    /// Returns the steps of a host whose update succeeded.
    ///
    /// - Parameter upgrades: Whether the update changes the version or the image of Kubernetes.
    private static func steps(of host: HostRolloutStatus, upgrades: Bool, in plan: PlanRecord) -> [(Step, Duration)] {
        let phases = host.transitions.compactMap { transition -> (HostTaskStatus.Phase, Timestamp)? in
            guard let phase = transition.phase, let since = transition.since else { return nil }
            return (phase, since)
        }
        guard phases.last?.0 == .done else { return [] }
        func time(from start: HostTaskStatus.Phase, to end: HostTaskStatus.Phase) -> Duration? {
            guard let first = phases.first(where: { $0.0 == start }), let last = phases.last(where: { $0.0 == end }),
                last.1 > first.1
            else { return nil }
            return last.1 - first.1
        }
        var steps: [(Step, Duration?)] = [
            (.download, time(from: .downloading, to: .writing)), (.write, time(from: .writing, to: .prepared)),
            (.drain, host.lastDrainSeconds.map { .seconds($0) }), (.restart, time(from: .rebooting, to: .validating)),
        ]
        let impact = plan.hosts.first { $0.name == host.name }?.impact
        // The fixed periods of validation are taken out or evened out, so that one kind of update informs the others.
        let untilBack = time(from: .applying, to: .done).map { max(.seconds(1), $0 - Defaults.settlePeriod) }
        if phases.contains(where: { $0.0 == .rebooting }) {
            let shorter = impact == .reboot ? Defaults.trialPeriod - Defaults.settlePeriod : .zero
            steps.append((.validate, time(from: .validating, to: .done).map { $0 + shorter }))
            if upgrades { steps.append((.upgrade, time(from: .applying, to: .rebooting))) }
        } else if upgrades {
            steps.append((.upgrade, untilBack))
        } else if impact == .serviceRestart {
            steps.append((.reconfigure, untilBack))
        }
        return steps.compactMap { step, duration in duration.map { (step, $0) } }
    }

    private static func entry(_ durations: [Duration]) -> Entry? {
        guard let shortest = durations.min(), let longest = durations.max() else { return nil }
        let isFew = durations.count < fewObservations
        return Entry(
            atLeast: isFew ? shortest - shortest / 5 : shortest, atMost: isFew ? longest + longest / 5 : longest,
            observations: durations.count)
    }

    /// Returns the same durations with the hosts renamed. Hosts for which `name` returns `nil` are left out.
    func renamed(_ name: (String) -> String?) -> StepDurations {
        var renamed = self
        renamed.hostEntries = [:]
        for (host, entries) in hostEntries { if let name = name(host) { renamed.hostEntries[name] = entries } }
        return renamed
    }
}

extension StepDurations {
    /// The durations of all steps, in the order of an update.
    public var records: [ForecastRecord.Step] {
        Step.allCases.map { step in
            var record = ForecastRecord.Step(json: self[step].record.json)
            record.step = step
            record.isBorrowed = self[step].isBorrowed
            record.hosts = hostEntries.sorted { $0.key < $1.key }.compactMap { host, entries in
                var hostRecord = entries[step]?.record
                hostRecord?.name = host
                return hostRecord
            }
            return record
        }
    }

    /// ``records`` as a JSON array.
    public var json: JSONValue { .array(records.map(\.json)) }

    /// Reads ``json``. Steps that it does not name keep their defaults.
    public init(json: JSONValue) {
        self = .defaults
        for record in [ForecastRecord.Step].decodeField(json) ?? [] {
            let range = ForecastRecord.HostStep(json: record.json)
            guard let step = record.step, let entry = Entry(record: range) else { continue }
            entries[step] = entry
            entries[step]?.isBorrowed = record.isBorrowed
            for host in record.hosts {
                guard let name = host.name, let durations = Entry(record: host) else { continue }
                hostEntries[name, default: [:]][step] = durations
            }
        }
    }
}

extension StepDurations.Entry {
    /// The fields that a step and each of its hosts have in common.
    fileprivate var record: ForecastRecord.HostStep {
        ForecastRecord.HostStep {
            $0.atLeastSeconds = Int(atLeast.components.seconds)
            $0.atMostSeconds = Int(atMost.components.seconds)
            $0.observations = observations
        }
    }

    /// Returns `nil` if the range is invalid or longer than a week.
    fileprivate init?(record: ForecastRecord.HostStep) {
        guard let shortest = record.atLeastSeconds, let longest = record.atMostSeconds, 0 <= shortest,
            shortest <= longest, longest <= 7 * 86_400
        else { return nil }
        self.init(atLeast: .seconds(shortest), atMost: .seconds(longest), observations: record.observations)
    }
}
