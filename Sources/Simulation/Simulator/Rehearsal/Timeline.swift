import CorbelAPI

/// What happens to each host of a world during an update.
struct Timeline: Sendable {
    enum Event: Sendable, Hashable {
        /// The host's task has reached a phase.
        case phase(HostTaskStatus.Phase)
        /// The host's services have gone down, and have come back.
        case down, up
    }

    struct Entry: Sendable {
        var host: Int
        var event: Event
        var at: Timestamp
    }

    /// The number of ready pods of a workload, from a moment on.
    struct Count: Sendable, Hashable {
        var ready: Int
        var wanted: Int
        /// The number of pods that its disruption budgets require.
        var needed = 0
        var at: Timestamp
    }

    /// Whether the run's times are wanted. Kubernetes and the agents then react as promptly as the real ones, which
    /// watch. Other runs poll at longer intervals, which is cheaper.
    var isTimed = false
    private(set) var entries: [Entry] = []
    /// The periods in which the API was unavailable. `until` is `nil` while one lasts.
    private(set) var apiOutages: [(since: Timestamp, until: Timestamp?)] = []
    /// When the drain of each host ends, once it has begun.
    var drainEnds: [Int: Timestamp] = [:]
    /// By workload, in chronological order.
    private(set) var counts: [ObjectKey: [Count]] = [:]

    mutating func record(_ event: Event, of host: Int, at moment: Timestamp) {
        entries.append(Entry(host: host, event: event, at: moment))
    }

    mutating func record(isAPIAvailable: Bool, at moment: Timestamp) {
        let isDown = apiOutages.last.map { $0.until == nil } ?? false
        if !isAPIAvailable, !isDown { apiOutages.append((moment, nil)) }
        if isAPIAvailable, isDown { apiOutages[apiOutages.count - 1].until = moment }
    }

    mutating func record(apiOutageAt moment: Timestamp, lasting duration: Duration) {
        if apiOutages.last.map({ $0.until != nil }) ?? true { apiOutages.append((moment, moment + duration)) }
    }

    mutating func record(_ count: Count, in workload: ObjectKey) {
        var last = counts[workload]?.last
        last?.at = count.at
        if last != count { counts[workload, default: []].append(count) }
    }
}
