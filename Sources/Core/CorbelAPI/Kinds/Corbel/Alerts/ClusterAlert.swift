/// A current problem of a cluster: an element of `AlertLog.status.alerts`. All its times are the hub's.
public struct ClusterAlert: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>(
            "name", "The health check, or the reason of a finding with an alert of its own.")
        public let severity = Field<Severity>("severity", "The highest severity so far.", ifAbsent: .warning)
        public let message = Field<String>("message", "The cause.")
        public let since = Field<Timestamp?>("since", "When the problem was first seen.")
        public let goneSince = Field<Timestamp?>("goneSince", "Since when the problem has no longer been seen.")
        public let notification = Field<ClusterNotification?>(
            "notification", "The notification that announced the alert. Absent until the alert fires.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Severity: String, CaseIterable, FieldValue {
        case info = "Info"
        case warning = "Warning"
        case critical = "Critical"
    }

    /// The names that an alert can have, sorted.
    public static let names = Set(HealthStatus.Reason.allCases.compactMap { $0.alertName } + [waitOverdue]).sorted()

    /// The name of the alert about waits that have outlasted their deadlines.
    public static let waitOverdue = "WaitOverdue"

    /// Whether the problem has lasted long enough to be announced.
    public var isFiring: Bool { self.notification != nil }
}

extension HealthStatus.Reason {
    /// The alert that a finding with this reason raises; `nil` if it raises none.
    public var alertName: String? {
        switch self {
        // A halted update is announced as an event of that update.
        case .more, .restored, .updateHalted: nil
        case .hostInMaintenance, .siteShutDown: nil
        // Under the name of their check, these would hide its other problems for as long as they last.
        case .siteUnreachable, .snapshotOverdue, .restoreDrillFailed, .restoreDrillOverdue: rawValue
        default: check?.rawValue ?? rawValue
        }
    }
}
