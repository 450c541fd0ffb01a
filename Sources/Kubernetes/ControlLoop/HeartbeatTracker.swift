public import CorbelAPI

/// Tracks which hosts have sent a heartbeat in time. A pure state machine whose caller measures the time.
///
/// Times are uptime, so a jump of the wall clock makes no host unreachable. After a start, a host is unknown until it
/// is heard from or a full timeout has passed.
///
///     unknown ──heard──▶ reachable ──timeout──▶ unreachable
///        └──────────timeout after the start──────────▲ │
///     reachable ◀──────────────heard───────────────────┘
public struct HeartbeatTracker<Host: Hashable & Comparable & Sendable>: Sendable {
    /// A change in the state of a host.
    public struct Change: Sendable, Hashable {
        public var host: Host
        public var state: Reachability
    }

    private struct Record: Sendable {
        var lastHeard: Duration?
        var state: Reachability
        /// When the timeout started: at the last heartbeat, or when the host was first expected.
        var since: Duration
    }

    public let timeout: Duration
    private var records: [Host: Record] = [:]

    public init(timeout: Duration) { self.timeout = timeout }

    /// Starts to expect heartbeats from a host. Has no effect on a host that is already known.
    public mutating func expect(_ host: Host, at moment: Duration) {
        if records[host] == nil { records[host] = Record(state: .unknown, since: moment) }
    }

    public func isExpected(_ host: Host) -> Bool { records[host] != nil }

    public mutating func forget(_ host: Host) { records[host] = nil }

    /// Records a heartbeat. Returns a change only if the state changes, so that most heartbeats cost no write.
    public mutating func heard(_ host: Host, at moment: Duration) -> Change? {
        let before = records[host]?.state
        records[host] = Record(lastHeard: moment, state: .reachable, since: moment)
        return before == .reachable ? nil : Change(host: host, state: .reachable)
    }

    /// Leaves out a period in which no heartbeat could arrive: it does not count towards any host's timeout.
    public mutating func leaveOut(from start: Duration, to end: Duration) {
        for (host, record) in records { records[host]?.since = min(record.since + (end - start), end) }
    }

    /// Marks every host whose timeout has passed as unreachable, and returns these hosts in order.
    public mutating func expire(at moment: Duration) -> [Change] {
        let silent = records.filter { $0.value.state != .unreachable && moment - $0.value.since >= timeout }.keys
        for host in silent { records[host]?.state = .unreachable }
        return silent.sorted().map { Change(host: $0, state: .unreachable) }
    }

    public func state(of host: Host) -> Reachability { records[host]?.state ?? .unknown }

    /// Returns the time since the host's last heartbeat, or `nil` if there was none since the start.
    public func age(of host: Host, at moment: Duration) -> Duration? {
        records[host]?.lastHeard.map { moment - $0 }
    }
}

/// Whether a host has been heard from in time.
public enum Reachability: String, Sendable, Hashable {
    case unknown, reachable, unreachable

    /// Returns the `Reachable` condition for an EdgeHost's status.
    public func condition(timeout: Duration) -> Condition {
        let limit = timeout.components.seconds
        return switch self {
        case .reachable:
            Condition("Reachable", .isTrue, reason: "HeartbeatReceived", message: "The host has been heard from.")
        case .unknown:
            Condition(
                "Reachable", .unknown, reason: "NotHeardSinceStart",
                message: "The hub started less than \(limit) s ago and has not heard from the host since.")
        case .unreachable:
            Condition(
                "Reachable", .isFalse, reason: "HeartbeatMissing",
                message: "The host has not been heard from for \(limit) s or more.")
        }
    }
}
