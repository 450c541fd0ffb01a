import CorbelAPI

/// The updates that wait for a forecast, and which of them is next.
///
/// A project's updates with the same title are one *change*, which may reach thousands of clusters. Changes take turns,
/// so an urgent update of one cluster does not wait for a fleet's.
struct ForecastQueue {
    struct Job: Sendable, Hashable {
        let key: ObjectKey
        let change: String
    }

    private struct Change {
        var keys: ArraySlice<ObjectKey> = []
        var running = 0
        var lastArrival = Duration.zero
        var lastStart = 0
    }

    /// The most jobs at a time, of one change and of all. They mostly wait for their sites.
    static let limits = (change: 16, all: 64)
    /// A change runs one job at a time while it has this many updates and more keep arriving, since forecasts would
    /// slow down their creation.
    private static let burst = (size: 50, pause: Duration.seconds(2))

    private var changes: [String: Change] = [:]
    private var waiting: Set<ObjectKey> = []
    /// The jobs that have started, and whether their update has asked for a forecast again since.
    private var running: [ObjectKey: Bool] = [:]
    /// The updates whose forecast the API server has rejected.
    private var rejected: Set<ObjectKey> = []
    private var starts = 0

    /// Records the state of an update.
    mutating func observe(_ update: ClusterUpdate, isDeleted: Bool = false, uptime: Duration) {
        if isDeleted { rejected.remove(update.key) }
        guard !isDeleted, update.needsForecast, !rejected.contains(update.key) else {
            waiting.remove(update.key)
            return
        }
        guard running[update.key] == nil else {
            running[update.key] = true
            return
        }
        add(Job(key: update.key, change: "\(update.namespace)/\(update.plan.title ?? "")"), uptime: uptime)
    }

    /// Returns a job to start, of the change that has waited longest for its turn; `nil` if none may start now.
    mutating func start(uptime: Duration) -> Job? {
        while let name = changes.filter({ mayStart($1, uptime) }).min(by: {
            ($0.1.lastStart, $0.0) < ($1.1.lastStart, $1.0)
        })?.key {
            if let key = changes[name]?.keys.popFirst(), waiting.remove(key) != nil {
                starts += 1
                running[key] = false
                changes[name]?.running += 1
                changes[name]?.lastStart = starts
                return Job(key: key, change: name)
            }
            removeIfIdle(name)
        }
        return nil
    }

    enum Ending { case done, rejected, postponed }

    mutating func finish(_ job: Job, _ ending: Ending, uptime: Duration) {
        let isRequested = running.removeValue(forKey: job.key) == true
        changes[job.change]?.running -= 1
        if ending == .rejected {
            rejected.insert(job.key)
        } else if isRequested || ending == .postponed {
            add(job, uptime: uptime)
        }
        removeIfIdle(job.change)
    }

    private mutating func add(_ job: Job, uptime: Duration) {
        guard waiting.insert(job.key).inserted else { return }
        changes[job.change, default: Change()].keys.append(job.key)
        changes[job.change]?.lastArrival = uptime
    }

    private mutating func removeIfIdle(_ name: String) {
        if changes[name]?.keys.isEmpty == true, changes[name]?.running == 0 { changes[name] = nil }
    }

    private func mayStart(_ change: Change, _ uptime: Duration) -> Bool {
        let isBurst = change.keys.count >= Self.burst.size && uptime - change.lastArrival < Self.burst.pause
        // Half of the jobs are kept for changes that have none.
        let limit = change.running == 0 ? Self.limits.all : Self.limits.all / 2
        return !change.keys.isEmpty && running.count < limit && change.running < (isBurst ? 1 : Self.limits.change)
    }
}
