import CorbelAPI

/// The updates that wait for a forecast, and which of them is next.
///
/// A project's updates with the same title are one *change*, which may reach thousands of clusters. Each change has a
/// lane, and lanes take turns, so an urgent update of one cluster does not wait for a fleet's. The updates that a user
/// or a rollout waits for get a second lane.
struct ForecastQueue {
    struct Job: Sendable, Hashable {
        let key: ObjectKey
        let lane: String
        /// The lane of the update's change, which is another one if the update is preferred.
        let change: String
    }

    private struct Lane {
        let project: String
        var isPreferred = false
        var keys: ArraySlice<ObjectKey> = []
        /// The number of updates that have arrived since the lane was created.
        var arrivals = 0
        /// The jobs that have started, and those of them that are not parked.
        var started = 0
        var active = 0
        var lastArrival = Duration.zero
        var lastStart = 0
    }

    private struct Progress {
        /// Whether the update has asked for a forecast again since the start.
        var isRequested = false
        var isParked = false
    }

    /// The most jobs at a time: the active ones of a lane and of all lanes, and those that wait for slow sites.
    static let limits = (lane: 16, all: 64, parked: 500)
    /// A lane runs one job at a time while it has this many updates and more keep arriving, since forecasts would
    /// slow down their creation.
    private static let burst = (size: 50, pause: Duration.seconds(2))

    /// How long an empty lane stays, so that the updates of a fleet count as one change even if they arrive slowly.
    private static let lifetime = Duration.seconds(60)

    private var lanes: [String: Lane] = [:]
    /// The updates that have not started.
    private var waiting: [ObjectKey: (change: String, isPreferred: Bool)] = [:]
    private var running: [ObjectKey: Progress] = [:]
    /// The updates whose forecast the API server has rejected.
    private var rejected: Set<ObjectKey> = []
    private var parked = 0
    private var starts = 0

    /// Records the state of an update.
    mutating func observe(_ update: ClusterUpdate, isDeleted: Bool = false, uptime: Duration) {
        if isDeleted { rejected.remove(update.key) }
        guard !isDeleted, update.needsForecast, !rejected.contains(update.key) else {
            waiting[update.key] = nil
            return
        }
        guard running[update.key] == nil else {
            running[update.key]?.isRequested = true
            return
        }
        let change = "\(update.namespace)/\(update.plan.title ?? "")"
        add(update.key, to: change, uptime: uptime)
        if update.isForecastRequested { prefer(update.key, in: "\(change)/requested") }
    }

    /// Prefers the updates of a rollout's current wave.
    mutating func observe(_ rollout: FleetRollout) {
        guard rollout.phase != .completed else { return }
        // Blocked and skipped clusters give their places to later ones.
        let passed = rollout.count(.blocked) + rollout.count(.skipped)
        let size = rollout.waves.prefix(max(1, rollout.currentWave)).flatMap(\.values).reduce(passed, +)
        for name in (rollout.updates ?? []).prefix(size) {
            let key = ClusterUpdate.key(namespace: rollout.namespace, name: name)
            prefer(key, in: "\(rollout.key)/\(max(1, rollout.currentWave))")
        }
    }

    /// Returns a job to start, of the lane that has waited longest for its turn; `nil` if none may start now.
    mutating func start(uptime: Duration) -> Job? {
        while let name = lanes.filter({ mayStart($1, uptime) }).min(by: {
            ($0.1.lastStart, $0.0) < ($1.1.lastStart, $1.0)
        })?.key {
            guard let key = lanes[name]?.keys.popFirst(), let entry = waiting.removeValue(forKey: key) else { continue }
            starts += 1
            running[key] = Progress()
            lanes[name]?.started += 1
            lanes[name]?.active += 1
            lanes[name]?.lastStart = starts
            return Job(key: key, lane: name, change: entry.change)
        }
        let idle = lanes.filter { $1.keys.isEmpty && $1.started == 0 && uptime - $1.lastArrival > Self.lifetime }
        for name in idle.keys { lanes[name] = nil }
        return nil
    }

    /// Gives the place of a job whose site is slow to the next one.
    mutating func park(_ job: Job) {
        guard running[job.key]?.isParked == false, parked < Self.limits.parked else { return }
        running[job.key]?.isParked = true
        lanes[job.lane]?.active -= 1
        parked += 1
    }

    /// Counts a job as active again, even beyond the limits, so that no more start while it waits for a rehearsal.
    mutating func resume(_ job: Job) {
        guard running[job.key]?.isParked == true else { return }
        running[job.key]?.isParked = false
        lanes[job.lane]?.active += 1
        parked -= 1
    }

    /// Returns how many updates a lane has had. If the updates of a change differ in their titles, a project has
    /// very many lanes, and those count as one.
    func size(of name: String) -> Int {
        guard let lane = lanes[name] else { return 0 }
        let isOneOfMany = lanes.values.count { $0.project == lane.project } > Self.limits.all
        return isOneOfMany && !lane.isPreferred ? .max : lane.arrivals
    }

    enum Ending { case done, rejected, postponed }

    mutating func finish(_ job: Job, _ ending: Ending) {
        resume(job)
        guard let progress = running.removeValue(forKey: job.key) else { return }
        lanes[job.lane]?.started -= 1
        lanes[job.lane]?.active -= 1
        if ending == .rejected {
            rejected.insert(job.key)
        } else if progress.isRequested || ending == .postponed {
            waiting[job.key] = (job.change, job.lane != job.change)
            lanes[job.lane]?.keys.append(job.key)
        }
    }

    private mutating func add(_ key: ObjectKey, to change: String, uptime: Duration) {
        guard waiting[key] == nil else { return }
        waiting[key] = (change, false)
        append(key, to: change)
        lanes[change]?.lastArrival = uptime
    }

    /// The update also stays in its first lane, and starts from whichever reaches it first.
    private mutating func prefer(_ key: ObjectKey, in lane: String) {
        guard waiting[key]?.isPreferred == false else { return }
        waiting[key]?.isPreferred = true
        append(key, to: lane)
        lanes[lane]?.isPreferred = true
    }

    private mutating func append(_ key: ObjectKey, to lane: String) {
        lanes[lane, default: Lane(project: key.namespace)].keys.append(key)
        lanes[lane]?.arrivals += 1
    }

    private func mayStart(_ lane: Lane, _ uptime: Duration) -> Bool {
        let isBurst = lane.keys.count >= Self.burst.size && uptime - lane.lastArrival < Self.burst.pause
        // Half of the jobs are kept for lanes that have none.
        let limit = lane.active == 0 ? Self.limits.all : Self.limits.all / 2
        return !lane.keys.isEmpty && running.count - parked < limit && lane.active < (isBurst ? 1 : Self.limits.lane)
    }
}
