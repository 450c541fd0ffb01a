public import CorbelAPI

/// Decides how far a host believes its clock, and when the hub may set it. See `docs/decisions/time.md`.
public struct HostClock: Sendable, Hashable {
    /// The host's part in keeping its site's time.
    public enum Role: Sendable, Hashable {
        /// The host belongs to no cluster.
        case unassigned
        case client
        /// A control-plane host.
        case server
    }

    /// Two clocks that differ by no more than this agree. Certificates tolerate five times as much.
    public static let tolerance = Duration.seconds(60)
    /// How long a plausible clock waits for a source that contradicts it.
    public static let gracePeriod = Duration.seconds(180)
    private static let longestPlausibleDowntime = Duration.seconds(300 * 86_400)

    public private(set) var confidence = ClockConfidence.plausible
    /// A time that has certainly passed.
    public private(set) var lastKnownTime: Timestamp
    public private(set) var role: Role
    private let bootID: String
    /// The uptime at which the grace period has started.
    private var graceStart: Duration
    /// The stratum of the time source that the clock follows; `nil` if there is none.
    private var sourceStratum: Int?

    /// Judges the clock when the agent starts.
    ///
    /// - Parameter record: The last ``record`` that the host has saved.
    public init(record: JSONValue?, role: Role, bootID: String, now: Timestamp, uptime: Duration) {
        self.role = role
        self.bootID = bootID
        graceStart = uptime
        lastKnownTime = now
        guard role != .unassigned, let record, let time = Timestamp(rfc3339: record["time"]?.stringValue ?? ""),
            let saved = ClockConfidence(rawValue: record["confidence"]?.stringValue ?? "")
        else { return }
        lastKnownTime = time
        if record["bootID"]?.stringValue == bootID {
            confidence = saved
        } else if saved == .lost || time - now > Self.tolerance {
            confidence = .lost
        } else if now - time > Self.longestPlausibleDowntime {
            confidence = .improbable
        }
    }

    /// What the host saves for the next start of its agent.
    public var record: JSONValue {
        ["time": .string(lastKnownTime.rfc3339), "confidence": .string(confidence.rawValue), "bootID": .string(bootID)]
    }

    /// Whether the clock was implausible at a boot, and no source has confirmed the time since.
    public var isUnverified: Bool { confidence == .improbable || confidence == .lost }

    /// Records the host's role and the stratum of its time source, if it follows one.
    public mutating func observe(role new: Role, sourceStratum: Int?, now: Timestamp, uptime: Duration) {
        // A host that joins the control plane takes the time of the others, even if it has the lowest address.
        if new == .unassigned || new != role && !isUnverified { startGracePeriod(now: now, uptime: uptime) }
        (role, self.sourceStratum) = (new, sourceStratum)
        guard role != .unassigned else { return }
        let isUncontradicted = confidence == .plausible && uptime - graceStart >= Self.gracePeriod
        if isUncontradicted || follows(betterThan: .plausible) { confidence = .established }
        // A lost clock is behind, so the time that it shows has passed too.
        if confidence == .established || confidence == .lost { lastKnownTime = now }
    }

    /// Whether the hub's time counts. It does not in a running site, which a hub with a wrong clock would drag along.
    public var consultsHub: Bool {
        confidence != .established && (role == .server ? !follows(betterThan: confidence) : sourceStratum == nil)
    }

    /// Returns whether the host takes a time that the hub has signed.
    ///
    /// A member of a cluster takes no time that has already passed. Of two possible times it takes the earlier one, so
    /// a wrong hub moves a good clock by little more than the time for which the host was off.
    public func accepts(hubTime: Timestamp, now: Timestamp) -> Bool {
        guard consultsHub else { return false }
        guard role != .unassigned else { return true }
        return hubTime >= lastKnownTime && (confidence == .lost || hubTime - now <= Self.tolerance)
    }

    /// Records that the clock agrees with the hub's. The running hosts of the site still take precedence.
    public mutating func agreeWithHub(now: Timestamp, uptime: Duration) {
        if isUnverified { startGracePeriod(now: now, uptime: uptime) }
    }

    /// Records that a user has set the clock.
    public mutating func setByUser(to time: Timestamp) { (confidence, lastKnownTime) = (.established, time) }

    private mutating func startGracePeriod(now: Timestamp, uptime: Duration) {
        (confidence, lastKnownTime, graceStart) = (.plausible, now, uptime)
    }

    private func follows(betterThan level: ClockConfidence) -> Bool { (sourceStratum ?? .max) < level.stratum }
}
