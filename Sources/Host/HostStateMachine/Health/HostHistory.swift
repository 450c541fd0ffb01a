public import CorbelAPI

/// The events and the usage that a host has recorded and not yet sent to the hub, and when to send them.
///
/// It is stored on the host, so that a site that is cut off loses nothing of its last 30 days.
public struct HostHistory: Sendable {
    /// What a host sees at one moment.
    public struct Observation: Sendable {
        public var bootID: String
        /// The version of the booted OS image.
        public var osVersion: String?
        /// Whether the host has a session with the hub.
        public var reachesHub = true
        /// The current or the last task.
        public var task: HostTaskStatus?
        /// The findings of the cluster's health, if the host leads its site and is cut off from the hub.
        public var findings: [HealthStatus.Finding]?

        public init(bootID: String) { self.bootID = bootID }
    }

    /// A shorter outage is a reconnection, such as after a restart of the hub.
    private static let shortestOutage = Duration.seconds(60)
    /// How often usage is sent if nothing else happens.
    private static let uploadInterval = Duration.seconds(3600)
    /// A rise or fall of memory or disk usage by this many points is sent at once.
    private static let notableChange = 10

    public private(set) var events: [TimelineEvent] = []
    public private(set) var usage = UsageSeries()
    private var bootID: String?
    private var endedTask: String?
    /// When the current outage of the link began.
    private var outageStart: Timestamp?
    /// The message of each problem that was recorded during this outage, by its reason and subject.
    private var problems: [String: String] = [:]
    /// The samples of the current period.
    private var samples: [ResourceUsage] = []
    private var period: Timestamp?
    private var lastUpload: (uptime: Duration, usage: ResourceUsage?)?

    public init() {}

    public init?(json: JSONValue) {
        events = (json["events"]?.arrayValue ?? []).map { TimelineEvent(json: $0) }
        usage = UsageSeries(json: json["usage"] ?? [:])
        (bootID, endedTask) = (json["bootID"]?.stringValue, json["endedTask"]?.stringValue)
        outageStart = json["outageStart"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    /// What has to survive a restart.
    public var json: JSONValue {
        var json = upload
        (json["bootID"], json["endedTask"]) = (bootID.map { .string($0) }, endedTask.map { .string($0) })
        json["outageStart"] = outageStart.map { .string($0.rfc3339) }
        return json
    }

    /// The body for ``UsageHistory/uploadPath``.
    public var upload: JSONValue { ["events": .array(events.map(\.json)), "usage": usage.json] }

    /// Adds a sample to the mean of its period.
    public mutating func record(_ sample: ResourceUsage, now: Timestamp) {
        // A clock that has fallen back would make all that is recorded look like the future.
        guard self.usage.start.map({ $0 <= now }) ?? true else { return }
        if period != UsageSeries.period(of: now) { (period, samples) = (UsageSeries.period(of: now), []) }
        samples.append(sample)
        func mean(_ values: [Int]) -> Int? { values.isEmpty ? nil : values.reduce(0, +) / values.count }
        var usage = sample
        usage.cpu = mean(samples.compactMap { $0.cpu })
        // A mean would hide the moment at which memory or disk ran out.
        usage.memory = samples.compactMap { $0.memory }.max()
        usage.disk = samples.compactMap { $0.disk }.max()
        self.usage = self.usage.merging(UsageSeries(usage, at: now), now: now)
    }

    /// Records what has changed since the last observation.
    public mutating func observe(_ seen: Observation, now: Timestamp) {
        var new: [TimelineEvent] = []
        if seen.bootID != bootID {
            let system = seen.osVersion.map { " the OS image \($0)" } ?? ""
            new.append(TimelineEvent(.reboot, "Booted\(system)", at: now))
            bootID = seen.bootID
        }
        if let task = seen.task, task.id != endedTask, [.done, .reverted, .failed].contains(task.phase) {
            let outcome = task.phase == .done ? "is done" : task.phase == .failed ? "has failed" : "was rolled back"
            let message = "The task \(task.type?.rawValue ?? task.id) \(outcome)"
            new.append(
                TimelineEvent(
                    .update, task.phase == .done ? message : "\(message): \(task.message)",
                    severity: task.phase == .done ? .info : .warning, at: task.since ?? now))
            endedTask = task.id
        }
        new += observeLink(isUp: seen.reachesHub, now: now) + observe(seen.findings, now: now)
        // By count only: the clock may be wrong, and the hub drops what is too old.
        events = Array((events + new).suffix(Timeline.capacity))
    }

    private mutating func observeLink(isUp: Bool, now: Timestamp) -> [TimelineEvent] {
        guard isUp else {
            outageStart = outageStart ?? now
            return []
        }
        guard let start = outageStart.take(), now - start >= Self.shortestOutage else { return [] }
        return [
            TimelineEvent(.link, "Lost its connection to the hub", severity: .warning, at: start),
            TimelineEvent(.link, "Reached the hub again after \((now - start).components.seconds / 60) min", at: now),
        ]
    }

    /// The hub raises no alerts for a site that it does not hear from.
    private mutating func observe(_ findings: [HealthStatus.Finding]?, now: Timestamp) -> [TimelineEvent] {
        let earlier = problems
        problems = [:]
        guard let findings else { return [] }
        var events: [TimelineEvent] = []
        for finding in findings where finding.reason?.alertName != nil {
            let key = "\(finding.reason?.rawValue ?? "") \(finding.subject?.key.description ?? "")"
            guard problems.updateValue(finding.message, forKey: key) == nil, earlier[key] == nil else { continue }
            let severity: ClusterAlert.Severity = finding.level == .red ? .critical : .warning
            events.append(TimelineEvent(.alert, "Seen at the site: \(finding.message)", severity: severity, at: now))
        }
        let gone = earlier.filter { problems[$0.key] == nil }.values.sorted()
        return events + gone.map { TimelineEvent(.alert, "Resolved at the site: \($0)", at: now) }
    }

    /// Whether the hub should get ``upload`` now.
    public func isDue(uptime: Duration) -> Bool {
        guard events.isEmpty, let lastUpload else { return true }
        let (sent, current) = (lastUpload.usage, samples.last)
        let changes = [(sent?.memory, current?.memory), (sent?.disk, current?.disk)].map { abs(($0 ?? 0) - ($1 ?? 0)) }
        return uptime - lastUpload.uptime >= Self.uploadInterval || changes.contains { $0 >= Self.notableChange }
    }

    /// Forgets what the hub has accepted.
    public mutating func didUpload(uptime: Duration) {
        (events, usage, lastUpload) = ([], UsageSeries(), (uptime, samples.last))
    }
}
