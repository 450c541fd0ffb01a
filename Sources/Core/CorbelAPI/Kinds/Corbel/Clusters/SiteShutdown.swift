/// The orderly shutdown of a whole site.
///
/// A control-plane host requests it in its `HostMachine.status.shutdown`. The site records it in
/// `EdgeCluster.status.shutdown`, and passes it to each host in `HostMachine.spec.shutdown`.
public struct SiteShutdown: NestedObject {
    public final class Fields: Sendable {
        public let startedAt = Field<Timestamp>(
            "startedAt", "When the shutdown was requested.", ifAbsent: Timestamp(seconds: 0))
        public let timeout = Field<Duration>(
            "timeout", "The time after which all hosts are off.", ifAbsent: SiteShutdown.usualTimeout)
        public let returnBy = Field<Timestamp>(
            "returnBy", "When the hub raises an alert if the site is not back.", ifAbsent: Timestamp(seconds: 0))
        public let stage = Field<Stage>(
            "stage", "The stage that the site is in. In a host's status, the stage that the host is ready for.",
            ifAbsent: .snapshot)
        public let bootID = Field<String?>("bootID", "In a HostMachine: the boot that ends.", .length(0...100))
        public let returnedAt = Field<Timestamp?>("returnedAt", "When the stage Starting began.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let usualTimeout = Duration.seconds(300)
    public static let usualAbsence = Duration.seconds(86_400)
    /// How long fencing, health checks and alerts wait for the hosts that start later than the first ones.
    public static let startTimeout = Duration.seconds(900)

    /// Creates a shutdown that starts now.
    ///
    /// - Parameter absence: How long the site may stay off without an alert.
    /// - Throws: `invalid` for a duration that is out of range.
    public init(timeout: Duration, backIn absence: Duration, now: Timestamp) throws(StatusError) {
        guard timeout >= .seconds(60), timeout <= .seconds(7200) else {
            throw StatusError(.invalid, "timeout: \(timeout.goNotation) is not between 1m and 2h")
        }
        guard absence >= timeout, absence <= .seconds(366 * 86_400) else {
            throw StatusError(.invalid, "back-in: \(absence.goNotation) is not between the timeout and 366 days")
        }
        json = [:]
        self.startedAt = now
        self.timeout = timeout
        self.returnBy = now + absence
        self.stage = .snapshot
    }

    /// The stages, in order.
    public enum Stage: String, CaseIterable, Comparable, FieldValue {
        case snapshot = "Snapshot"
        case applications = "Applications"
        case storage = "Storage"
        case controlPlane = "ControlPlane"
        /// The power is back, but not all hosts are.
        case starting = "Starting"

        private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

        public static func < (left: Stage, right: Stage) -> Bool { left.rank < right.rank }
    }

    /// Returns when a stage starts even if the one before has not finished.
    public func latestStart(of stage: Stage) -> Timestamp {
        let percent =
            switch stage {
            case .snapshot: 0
            case .applications: 15
            case .storage: 65
            case .controlPlane: 80
            case .starting: 100
            }
        return self.startedAt + self.timeout * percent / 100
    }

    /// Whether a host may still act on the shutdown. One that learns of it later must stay up.
    public func isUnderWay(at now: Timestamp) -> Bool { self.stage != .starting && now < latestStart(of: .starting) }

    /// What a shutdown does, as sentences.
    public static let consequences = [
        "The site takes an etcd snapshot, and goes on without it if that fails.",
        "Applications and virtual machines stop within their grace periods. No pod is moved or deleted.",
        "Then storage stops, then the control plane, and all hosts switch themselves off.",
        "Disruption budgets, holds and maintenance windows do not apply. Fencing is suspended.",
        "A shutdown cannot be cancelled.",
        "The hub cannot switch the site on. It starts by itself when its hosts are switched on, or get power again.",
    ]
}
