public import CorbelAPI

extension ClusterAlert {
    /// Pending, Firing, or Resolving while the problem is gone and the alert waits for it to stay so.
    public var stateText: String { !isFiring ? "Pending" : self.goneSince == nil ? "Firing" : "Resolving" }

    /// Returns the alerts of several clusters with their logs: firing before pending, then critical before warning.
    public static func all(in logs: [AlertLog]) -> [(log: AlertLog, alert: ClusterAlert)] {
        logs.flatMap { log in log.alerts.map { (log: log, alert: $0) } }.sorted { $0.alert.rank < $1.alert.rank }
    }

    private var rank: Int { (isFiring ? 0 : 2) + (self.severity == .critical ? 0 : 1) }
}
