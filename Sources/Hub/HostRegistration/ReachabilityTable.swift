import ControlLoop
import CorbelAPI

/// What a ``HeartbeatMonitor`` knows about all hosts, and its decisions. Times are uptimes.
struct ReachabilityTable {
    /// The cached parts of an EdgeHost. Listing a large fleet at every check would dominate the hub's load.
    private struct KnownHost {
        var isApproved: Bool
        /// The status of the condition `Reachable` in the object; `nil` if it has none.
        var written: Condition.Status?
        var resourceVersion: String
    }

    private(set) var tracker: HeartbeatTracker<HostIdentity>
    /// The hosts whose last heartbeat the leader has not been told of.
    var unreported: Set<HostIdentity> = []
    /// Whether the first list of hosts is under way.
    var isListing = false
    var isLeader: Bool
    /// Whether the store failed the last check.
    var isStoreUnavailable = false

    private let timeout: Duration
    /// All existing hosts, as far as the watch has reported them.
    private var hosts: [HostIdentity: KnownHost] = [:]
    /// Whether this leader has yet to discard the reports from before its time, which may be of any age.
    private var isNewLeader = false
    /// When the store last responded to a check.
    private var lastStoreResponse: Duration

    init(timeout: Duration, isLeader: Bool, at now: Duration) {
        self.timeout = timeout
        self.isLeader = isLeader
        tracker = HeartbeatTracker(timeout: timeout)
        lastStoreResponse = now
    }

    var count: Int { hosts.count }

    mutating func startLeading(at now: Duration) {
        if isLeader { return }
        // This process knows nothing of the hosts at other hubs, so it begins as after a restart.
        tracker = HeartbeatTracker(timeout: timeout)
        for (identity, host) in hosts where host.isApproved { tracker.expect(identity, at: now) }
        tracker.awaitReturn(at: now)
        unreported = []
        isNewLeader = true
        isLeader = true
    }

    mutating func recordLossOfHub(at now: Duration) { tracker.awaitReturn(at: now) }

    // MARK: Heartbeats

    /// Returns whether the EdgeHost has yet to be marked reachable.
    mutating func recordHeartbeat(from host: HostIdentity, at now: Duration) -> Bool {
        _ = tracker.recordHeartbeat(from: host, at: now)
        if !isLeader { unreported.insert(host) }
        return !isListing && hosts[host]?.written != .isTrue
    }

    /// Records the heartbeats that other hubs have received.
    mutating func recordReports(_ reported: some Sequence<HostIdentity>, at now: Duration) {
        defer { isNewLeader = false }
        if isNewLeader { return }
        for host in reported where hosts[host] != nil { _ = tracker.recordHeartbeat(from: host, at: now) }
    }

    mutating func recordStoreResponse(at now: Duration) {
        if isStoreUnavailable { tracker.excludePeriod(from: lastStoreResponse, to: now) }
        isStoreUnavailable = false
        lastStoreResponse = now
    }

    /// Returns the hosts whose condition is no longer true, in any order.
    mutating func outdatedHosts(at now: Duration) -> [HostIdentity] {
        _ = tracker.expire(at: now)
        return hosts.compactMap { correction(of: $0, shownAs: $1.written, at: now) == nil ? nil : $0 }
    }

    /// Returns the state that this process has to write, if any.
    func correction(of host: HostIdentity, shownAs status: Condition.Status?, at now: Duration) -> Reachability? {
        let state = tracker.correction(of: host, shownAs: status, at: now)
        return isLeader || state == .reachable ? state : nil
    }

    // MARK: EdgeHosts

    mutating func completeList(with keys: Set<ObjectKey>, at now: Duration) {
        for host in hosts.keys.filter({ !keys.contains($0.key) }) { forget(host) }
        if isListing { tracker.awaitReturn(at: now) }
        isListing = false
    }

    mutating func recordChange(of host: EdgeHost, isDeleted: Bool, at now: Duration) {
        let identity = HostIdentity(namespace: host.namespace, name: host.name)
        guard !isDeleted else { return forget(identity) }
        // The watch and the monitor's own requests may overtake each other.
        if ResourceVersion.isOlder(host.resourceVersion, than: hosts[identity]?.resourceVersion ?? "") { return }
        remember(host, at: now)
    }

    mutating func remember(_ host: EdgeHost, at now: Duration) {
        let identity = HostIdentity(namespace: host.namespace, name: host.name)
        let status = host.condition(.reachable)?.status
        // Another hub has received a heartbeat, and its report gets a grace period to arrive.
        if status == .isTrue, hosts[identity]?.written != .isTrue, tracker.state(of: identity) != .reachable {
            tracker.forget(identity)
        }
        hosts[identity] = KnownHost(isApproved: host.isApproved, written: status, resourceVersion: host.resourceVersion)
        if host.isApproved { tracker.expect(identity, at: now) }
    }

    mutating func forget(_ host: HostIdentity) {
        hosts[host] = nil
        tracker.forget(host)
    }
}
