/// The outcome of a cluster's restore drills: `EdgeCluster.status.restoreDrill`. In a drill, the host that has the
/// newest snapshot opens its archive, and restores it into a scratch etcd.
public struct RestoreDrill: NestedObject {
    public final class Fields: Sendable {
        public let snapshotName = Field<String>(
            "snapshotName", "The EtcdSnapshot of the last drill.", .length(0...253))
        public let endedAt = Field<Timestamp?>("endedAt", "When the last drill ended.")
        public let failure = Field<String?>(
            "failure", "Why the last drill has failed. Unset if it has passed.", .length(0...1000))
        public let passedAt = Field<Timestamp?>("passedAt", "When a drill last passed.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The longest time after which a failed drill is repeated.
    private static let retryInterval = Duration.seconds(600)
    /// How long after it is due a drill has to have passed. Its host may be in an update.
    private static let gracePeriod = Duration.seconds(3600)

    /// Whether it is time for the next drill.
    public func isDue(every interval: Duration, now: Timestamp) -> Bool {
        guard let ended = self.endedAt, ended <= now else { return true }
        return now >= ended + (self.failure == nil ? interval : min(interval, Self.retryInterval))
    }

    /// Returns the time from which the next drill is overdue; `nil` if none has passed yet.
    public func deadline(every interval: Duration) -> Timestamp? {
        self.passedAt.map { $0 + (interval + Self.gracePeriod) }
    }
}
