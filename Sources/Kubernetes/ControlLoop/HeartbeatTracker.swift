public import CorbelAPI

/// Tracks which hosts have sent a heartbeat in time. A pure state machine whose caller measures the time.
///
/// Times are uptime, so a jump of the wall clock makes no host unreachable. After a start, a host is unknown until it
/// sends a heartbeat or a full timeout has passed.
///
///     state         event                    next
///     any           heartbeat                reachable
///     reachable     timeout                  unreachable
///     unknown       timeout since the start  unreachable
///
/// After the loss of a hub, a large fleet may need longer than the timeout to return. See ``awaitReturn(at:)``.
public struct HeartbeatTracker<Host: Hashable & Comparable & Sendable>: Sendable {
    /// A change in the state of a host.
    public struct Change: Sendable, Hashable {
        public var host: Host
        public var state: Reachability
    }

    private struct Record: Sendable {
        var lastHeartbeat: Duration?
        var state: Reachability
        /// When the timeout started: at the last heartbeat, or when the host was first expected.
        var since: Duration
        /// Whether the host has sent no heartbeat since a hub was lost.
        var isAwaited = false
    }

    public let timeout: Duration
    private var records: [Host: Record] = [:]
    /// When a hub was lost, or the last of the awaited hosts has returned since.
    private var lastReturn: Duration?
    private var lastLoss = Duration.zero

    public init(timeout: Duration) { self.timeout = timeout }

    /// Starts to expect heartbeats from a host. Has no effect on a host that is already known.
    public mutating func expect(_ host: Host, at moment: Duration) {
        if records[host] == nil { records[host] = Record(state: .unknown, since: moment) }
    }

    /// How long an unknown host is still shown as reachable. That is enough to reconnect, or for the next heartbeat to
    /// be passed on by another hub, so a start writes nothing to the hosts that work.
    private var gracePeriod: Duration { min(.seconds(75), timeout / 2) }

    /// Records that a hub was lost or has restarted. Until a grace period passes in which none of the known hosts
    /// returns, the hubs may be the reason why the others have not, and their state stays as it is. That ends
    /// after three timeouts, or hosts that return one by one could hide the failure of others for hours.
    public mutating func awaitReturn(at moment: Duration) {
        for (host, record) in records where record.state != .unreachable { records[host]?.isAwaited = true }
        (lastLoss, lastReturn) = (moment, moment)
    }

    private func isExcused(_ record: Record, at moment: Duration) -> Bool {
        record.isAwaited && moment - lastLoss < timeout * 3 && lastReturn.map { moment - $0 < gracePeriod } == true
    }

    /// Returns the state to write to a host whose condition `Reachable` has this status; `nil` if that can stay.
    public func correction(of host: Host, shownAs status: Condition.Status?, at moment: Duration) -> Reachability? {
        guard let record = records[host] else { return nil }
        let isOutdated: Bool =
            switch record.state {
            case .reachable: status != .isTrue
            case .unreachable: status != .isFalse
            // An unreachable host keeps its condition, so that `lastTransitionTime` remains the start of its outage.
            case .unknown:
                status == nil
                    || (status == .isTrue && moment - record.since >= gracePeriod && !isExcused(record, at: moment))
            }
        return isOutdated ? record.state : nil
    }

    public mutating func forget(_ host: Host) { records[host] = nil }

    /// Records a heartbeat. Returns a change only if the state changes, so that most heartbeats cost no write.
    public mutating func recordHeartbeat(from host: Host, at moment: Duration) -> Change? {
        let before = records[host]?.state
        if let record = records[host], isExcused(record, at: moment) { lastReturn = moment }
        records[host] = Record(lastHeartbeat: moment, state: .reachable, since: moment)
        return before == .reachable ? nil : Change(host: host, state: .reachable)
    }

    /// Excludes a period in which no heartbeat could arrive: it does not count towards any host's timeout.
    public mutating func excludePeriod(from start: Duration, to end: Duration) {
        for (host, record) in records { records[host]?.since = min(record.since + (end - start), end) }
    }

    /// Marks every host whose timeout has passed as unreachable, and returns these hosts in order.
    public mutating func expire(at moment: Duration) -> [Change] {
        let expired = records.filter { _, record in
            record.state != .unreachable && moment - record.since >= timeout && !isExcused(record, at: moment)
        }.keys
        for host in expired { records[host]?.state = .unreachable }
        return expired.sorted().map { Change(host: $0, state: .unreachable) }
    }

    public func state(of host: Host) -> Reachability { records[host]?.state ?? .unknown }

    /// Returns the time since the host's last heartbeat, or `nil` if there was none since the start.
    public func age(of host: Host, at moment: Duration) -> Duration? {
        records[host]?.lastHeartbeat.map { moment - $0 }
    }
}

/// Whether a host's heartbeats arrive in time.
public enum Reachability: String, Sendable, Hashable {
    case unknown, reachable, unreachable

    /// Returns the `Reachable` condition for an EdgeHost's status.
    public func condition(timeout: Duration) -> Condition {
        let limit = timeout.goNotation
        return switch self {
        case .reachable:
            Condition(.reachable, .isTrue, reason: .heartbeatReceived, message: "The host is sending heartbeats.")
        case .unknown:
            Condition(
                .reachable, .unknown, reason: .noHeartbeatSinceStart,
                message: "The hub started less than \(limit) ago and has received no heartbeat yet.")
        case .unreachable:
            Condition(
                .reachable, .isFalse, reason: .heartbeatMissing,
                message: "The host has sent no heartbeat for \(limit) or more.")
        }
    }
}

extension EdgeHost {
    /// Sets the condition `Reachable`, and `lastHeartbeatTime` when the host becomes unreachable.
    ///
    /// - Parameter heartbeatAge: The time since the host's last heartbeat; `nil` if this process has received none.
    public mutating func record(_ state: Reachability, timeout: Duration, heartbeatAge: Duration?, now: Timestamp) {
        if state == .reachable {
            self.lastHeartbeatTime = nil
        } else if state == .unreachable, condition(.reachable)?.status != .isFalse {
            self.lastHeartbeatTime = heartbeatAge.map { now - $0 }
        }
        set(state.condition(timeout: timeout), now: now)
    }
}
