public import CorbelAPI

/// How long the steps of an update take a host: known from the host's own history, else from the cluster's other hosts,
/// else from stated defaults.
public struct StepDurations: Sendable, Hashable {
    /// A step whose duration differs from site to site, with the phases of a host's task that delimit it.
    public enum Step: String, Sendable, Hashable, CaseIterable {
        /// Fetching the image: `Downloading` to `Writing`.
        case download = "Download"
        /// Writing the slot that is not in use, and importing its container images: `Writing` to `Prepared`.
        case write = "Write"
        /// From the reboot until the agent runs again: `Rebooting` to `Validating`.
        case restart = "Restart"
        /// Until a restarted host has passed its checks: `Validating` to `Done`.
        case validate = "Validate"
        /// Upgrading Kubernetes: `Applying` to `Validating` in place, and to `Rebooting` with a new system.
        case upgrade = "Upgrade"
    }

    public struct Entry: Sendable, Hashable {
        public var atLeast: Duration
        public var atMost: Duration
        /// How many times hosts of the cluster were observed to take the step; 0 for a default.
        public var observations: Int

        public var range: ClosedRange<Duration> { atLeast...atMost }
    }

    /// The most observations of a step that count, the newest first.
    private static let observationLimit = 60
    /// With fewer observations than this, the next one may well lie outside their range, so it is widened by a fifth at
    /// both ends.
    private static let fewObservations = 5

    private var entries: [Step: Entry]
    /// The steps observed on individual hosts, by name: the machines of a cluster may differ.
    private var own: [String: [Step: Entry]] = [:]

    /// Creates durations that were not observed.
    ///
    /// - Parameter seconds: The range of each step.
    public init(seconds: [Step: ClosedRange<Int>]) {
        entries = seconds.mapValues {
            Entry(atLeast: .seconds($0.lowerBound), atMost: .seconds($0.upperBound), observations: 0)
        }
    }

    /// The durations assumed for a cluster without history. They are the ranges measured on real Kubernetes
    /// (docs/benchmarks.md), with time added to `restart` for the firmware and the kernel.
    public static let defaults = StepDurations(seconds: [
        .download: 20...120, .write: 10...90, .restart: 17...50, .validate: 75...110, .upgrade: 120...165,
    ])

    /// How long the step takes any host of the cluster.
    public subscript(step: Step) -> Entry {
        entries[step] ?? Entry(atLeast: .zero, atMost: .zero, observations: 0)
    }

    /// How long the step takes a host, by its own history if there is any, else by the cluster's.
    public subscript(step: Step, of host: String) -> Entry { own[host]?[step] ?? self[step] }

    /// Returns the longest time that hosts of the cluster are away for an impact, from the end of their drain.
    func absence(for impact: Impact) -> Duration {
        let steps: [Step] = impact >= .reboot ? [.restart, .validate] : [.upgrade]
        return steps.reduce(.zero) { $0 + self[$1].atMost }
    }

    /// Where the durations come from: `History` if every step was observed in the cluster, `Mixed` if some were, else
    /// `Defaults`.
    public var source: String {
        let known = Step.allCases.count { self[$0].observations > 0 }
        return known == 0 ? "Defaults" : known == Step.allCases.count ? "History" : "Mixed"
    }
}

extension StepDurations {
    /// Creates the durations from a cluster's updates, as `status.hosts[].phases` records them.
    ///
    /// A step that took a host more than four times as long as usual was held up by something else, such as a link that
    /// was down, and is left out. So is a download that took no time because the host already had the image.
    ///
    /// - Parameter updates: The updates of one cluster.
    public init(observedIn updates: [ClusterUpdate]) {
        let newestFirst = updates.map { ($0.json["status", "startedAt"]?.stringValue ?? "", $0) }
            .sorted { ($0.0, $0.1.name) > ($1.0, $1.1.name) }.map(\.1)
        var observed: [Step: [(host: String, duration: Duration)]] = [:]
        for host in newestFirst.flatMap({ $0.json["status", "hosts"]?.arrayValue ?? [] }) {
            let name = host["name"]?.stringValue ?? ""
            for (step, duration) in Self.steps(of: host) { observed[step, default: []].append((name, duration)) }
        }
        entries = Self.defaults.entries
        for (step, all) in observed {
            let byHost = Dictionary(grouping: all, by: \.host).mapValues { Self.usual($0.map(\.duration)) }
            for (host, durations) in byHost { own[host, default: [:]][step] = Self.entry(durations) }
            let recent = all.prefix(Self.observationLimit).filter { byHost[$0.host]?.contains($0.duration) ?? false }
            entries[step] = Self.entry(recent.map(\.duration)) ?? entries[step]
        }
    }

    /// Returns a host's recent durations, without those that were held up.
    private static func usual(_ durations: [Duration]) -> [Duration] {
        let recent = durations.prefix(observationLimit)
        let sorted = recent.sorted()
        guard !sorted.isEmpty else { return [] }
        return recent.filter { $0 <= sorted[(sorted.count - 1) / 2] * 4 }
    }

    /// Returns the steps of a host whose update succeeded.
    private static func steps(of host: JSONValue) -> [(Step, Duration)] {
        var phases = (host["phases"]?.arrayValue ?? []).compactMap { entry -> (HostTaskStatus.Phase, Timestamp)? in
            guard let phase = entry["phase"]?.stringValue.flatMap(HostTaskStatus.Phase.init),
                let since = entry["since"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
            else { return nil }
            return (phase, since)
        }
        guard phases.last?.0 == .done else { return [] }
        // After its reboot a host applies its configuration, which a leader sees only if it takes long enough.
        if let reboot = phases.lastIndex(where: { $0.0 == .rebooting }), phases[reboot + 1].0 == .applying {
            phases.remove(at: reboot + 1)
        }
        let restarts = phases.contains { $0.0 == .rebooting }
        let writes = phases.contains { $0.0 == .writing }
        return zip(phases, phases.dropFirst()).compactMap { begin, end in
            guard let step = Step(from: begin.0, to: end.0, restarts: restarts, writes: writes) else { return nil }
            return end.1 > begin.1 ? (step, end.1 - begin.1) : nil
        }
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
        renamed.own = [:]
        for (host, entries) in own { if let name = name(host) { renamed.own[name] = entries } }
        return renamed
    }
}

extension StepDurations.Step {
    fileprivate init?(from begin: HostTaskStatus.Phase, to end: HostTaskStatus.Phase, restarts: Bool, writes: Bool) {
        switch (begin, end) {
        case (.downloading, .writing): self = .download
        case (.writing, .prepared): self = .write
        case (.rebooting, .validating): self = .restart
        case (.validating, .done) where restarts: self = .validate
        case (.applying, .validating) where !restarts: self = .upgrade
        // Without a new system, a host may only have rendered its settings before the reboot.
        case (.applying, .rebooting) where writes: self = .upgrade
        default: return nil
        }
    }
}

extension StepDurations {
    /// `[{step, atLeastSeconds, atMostSeconds, observations, hosts?: [{name, atLeastSeconds, atMostSeconds,
    /// observations}]}]`, in the order of an update.
    public var json: JSONValue {
        .array(
            Step.allCases.map { step in
                var json = self[step].json("step", step.rawValue)
                let hosts = own.sorted { $0.key < $1.key }.compactMap { host, entries in
                    entries[step]?.json("name", host)
                }
                if !hosts.isEmpty { json["hosts"] = .array(hosts) }
                return json
            })
    }

    /// Reads durations. Steps that the JSON does not name keep their defaults.
    public init(json: JSONValue) {
        self = .defaults
        for entry in json.arrayValue ?? [] {
            guard let step = entry["step"]?.stringValue.flatMap(Step.init), let whole = Entry(json: entry) else {
                continue
            }
            entries[step] = whole
            for host in entry["hosts"]?.arrayValue ?? [] {
                guard let name = host["name"]?.stringValue, let durations = Entry(json: host) else { continue }
                own[name, default: [:]][step] = durations
            }
        }
    }
}

extension StepDurations.Entry {
    /// Returns the numbers, after a field that names the step or the host.
    fileprivate func json(_ field: String, _ name: String) -> JSONValue {
        [
            field: .string(name), "atLeastSeconds": JSONValue(atLeast.components.seconds),
            "atMostSeconds": JSONValue(atMost.components.seconds),
            "observations": JSONValue(observations),
        ]
    }

    /// `nil` if the range is invalid or longer than a week.
    fileprivate init?(json: JSONValue) {
        guard let least = json["atLeastSeconds"]?.intValue, let most = json["atMostSeconds"]?.intValue, 0 <= least,
            least <= most, most <= 7 * 86_400
        else { return nil }
        self.init(
            atLeast: .seconds(least), atMost: .seconds(most), observations: json["observations"]?.intValue ?? 0)
    }
}
