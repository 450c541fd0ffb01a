import Disruption

/// Whether a host may go down along with its datastore member, given the datastore's current state.
///
///     own member                             other members                       the host
///     unhealthy, soon after a boot           -                                   waits: it may still be starting
///     unhealthy                              -                                   may go: it has nothing to lose
///     healthy, the only voter, or none       -                                   may go
///     healthy                                healthy: a majority of all voters   may go
///     healthy                                healthy: fewer                      waits
public struct DatastoreDowntimeCheck: Sendable, Hashable {
    /// How long after a boot a member may take to become healthy.
    public static let startupGracePeriod = Duration.seconds(120)

    /// The name of the datastore, for messages.
    public var datastore: String
    /// Whether the host's own member passes a health check that needs a quorum.
    public var isHealthy: Bool
    /// How long the host has been up.
    public var uptime: Duration
    /// The number of voting members, including the host's own; 0 if its own does not vote, or if the number is unknown.
    public var voters: Int
    /// The number of other voters that are healthy.
    public var healthyOthers: Int

    public init(datastore: String, isHealthy: Bool, uptime: Duration, voters: Int = 0, healthyOthers: Int = 0) {
        self.datastore = datastore
        self.isHealthy = isHealthy
        self.uptime = uptime
        self.voters = voters
        self.healthyOthers = healthyOthers
    }

    /// Why the host has to wait; `nil` if it may go down.
    public var blocker: HostFailure? {
        guard isHealthy else {
            if uptime >= Self.startupGracePeriod { return nil }
            return HostFailure(.unavailable, "the local \(datastore) member may still be starting")
        }
        if Redundancy(voters: voters) == .single || DatastoreQuorum.isMet(by: healthyOthers, of: voters) { return nil }
        return HostFailure(
            .unavailable,
            "\(datastore) would lose its quorum without this host: "
                + "\(healthyOthers) of \(voters - 1) other members are healthy")
    }
}
