public import CorbelAPI

/// Decides when to work for which receiver. It learns of logs and receivers from watches, which may lag: it only
/// names the objects, and a job reads them again.
public struct DeliverySchedule: Sendable {
    /// The work that is due for one receiver. A receiver has one job at a time, which keeps its notifications in order.
    public struct Job: Sendable {
        public let receiver: AlertReceiver
        /// The logs with notifications to send.
        public let logs: [String]
        /// The number of those notifications.
        public let pendingCount: Int
        /// The logs whose firing alerts Alertmanager has to be reminded of; `nil` if that is not due.
        public let refreshedLogs: [String]?
    }

    private struct Entry: Sendable {
        var receiver: AlertReceiver
        var waitingLogs: Set<String> = []
        var failures = 0
        var nextAttempt = Duration.zero
        var nextRefresh = Duration.zero
    }

    /// The maximum number of jobs at a time.
    private static let width = 32
    private static let firstRetry = Duration.seconds(5)
    private static let longestRetry = Duration.seconds(300)
    /// Alertmanager forgets its alerts when it restarts.
    private static let refreshInterval = Duration.seconds(120)

    /// By namespace and name.
    private var logs: [String: [String: AlertLog]] = [:]
    private var entries: [String: [String: Entry]] = [:]
    private var busy: Set<ObjectKey> = []

    public init() {}

    /// Replaces all AlertLogs or all AlertReceivers.
    public mutating func replace(_ kind: GroupKind, with objects: [Unstructured], now: Timestamp) {
        if kind == AlertLog.groupKind { logs = [:] } else { entries = [:] }
        for object in objects { observe(object, isDeleted: false, now: now) }
    }

    /// Takes note of a change to an AlertLog or an AlertReceiver.
    public mutating func observe(_ object: Unstructured, isDeleted: Bool, now: Timestamp) {
        let (namespace, name) = (object.namespace, object.name)
        if object.hasKind(AlertLog.groupKind) {
            logs[namespace, default: [:]][name] = isDeleted ? nil : AlertLog(object)
            for receiver in receivers(in: namespace)
            where !receiver.notifications(dueFrom: AlertLog(object), now: now).isEmpty {
                entries[namespace]?[receiver.name]?.waitingLogs.insert(name)
            }
        } else if isDeleted {
            entries[namespace]?[name] = nil
        } else if entries[namespace]?[name]?.receiver.generation == object.generation {
            entries[namespace]?[name]?.receiver = AlertReceiver(object)
        } else {
            // A new spec may select other clusters, or correct what has failed.
            let all = Set((logs[namespace] ?? [:]).keys)
            entries[namespace, default: [:]][name] = Entry(receiver: AlertReceiver(object), waitingLogs: all)
        }
    }

    /// Returns the receivers of a project, sorted by name.
    public func receivers(in namespace: String) -> [AlertReceiver] {
        (entries[namespace] ?? [:]).values.map(\.receiver).sorted { $0.name < $1.name }
    }

    /// Returns the jobs to start now. Each has to be followed by ``finish(_:hasFailed:uptime:)``.
    public mutating func start(now: Timestamp, uptime: Duration) -> [Job] {
        // The receiver that has waited longest goes first, so that slow ones cannot hold up the others for ever.
        let ready = entries.values.flatMap(\.values)
            .filter { $0.nextAttempt <= uptime && !busy.contains($0.receiver.key) }
            .sorted { ($0.nextAttempt, $0.receiver.uid) < ($1.nextAttempt, $1.receiver.uid) }
        var jobs: [Job] = []
        for entry in ready where busy.count < Self.width {
            let (job, receiver) = (makeJob(for: entry, now: now, uptime: uptime), entry.receiver)
            entries[receiver.namespace]?[receiver.name]?.waitingLogs = Set(job.logs)
            guard job.pendingCount + receiver.pendingCount > 0 || job.refreshedLogs != nil || receiver.awaitsTest
            else { continue }
            busy.insert(receiver.key)
            jobs.append(job)
        }
        return jobs
    }

    /// Ends a job. After each failure in a row, the next attempt waits twice as long.
    public mutating func finish(_ job: Job, hasFailed: Bool, uptime: Duration) {
        let receiver = job.receiver
        busy.remove(receiver.key)
        guard var entry = entries[receiver.namespace]?[receiver.name], entry.receiver.generation == receiver.generation
        else { return }
        let backoff = Self.firstRetry.doubled(entry.failures, upTo: Self.longestRetry)
        entry.nextAttempt = hasFailed ? uptime + backoff : uptime
        entry.failures = hasFailed ? entry.failures + 1 : 0
        if job.refreshedLogs != nil, !hasFailed { entry.nextRefresh = uptime + Self.refreshInterval }
        entries[receiver.namespace]?[receiver.name] = entry
    }

    private func makeJob(for entry: Entry, now: Timestamp, uptime: Duration) -> Job {
        let (receiver, project) = (entry.receiver, logs[entry.receiver.namespace] ?? [:])
        var counts: [String: Int] = [:]
        for log in entry.waitingLogs.compactMap({ project[$0] }) {
            let count = receiver.notifications(dueFrom: log, now: now).count
            if count > 0 { counts[log.name] = count }
        }
        let refreshes = receiver.channel == .alertmanager && entry.nextRefresh <= uptime
        return Job(
            receiver: receiver, logs: counts.keys.sorted(), pendingCount: counts.values.reduce(0, +),
            refreshedLogs: refreshes ? project.values.filter { $0.firingCount > 0 }.map(\.name).sorted() : nil)
    }
}
