/// Whether a host may go down along with its etcd member, judged by the current state of etcd.
///
///     own member                             other members                       the host
///     unhealthy, soon after a boot           -                                   waits: it may still be starting
///     unhealthy                              -                                   may go: it has nothing to lose
///     healthy, the only voter, or none       -                                   may go
///     healthy                                healthy: a majority of all voters   may go
///     healthy                                healthy: fewer                      waits
public struct EtcdDowntimeCheck: Sendable, Hashable {
    /// How long after a boot a member may take to become healthy.
    public static let startupGracePeriod = Duration.seconds(120)

    /// Whether the host's own member is healthy, both by its own account and by that of its cluster.
    public var isHealthy: Bool
    /// How long the host has been up.
    public var uptime: Duration
    /// The number of voting members, including the host's own; 0 if its own does not vote, or if the number is unknown.
    public var voters: Int
    /// The number of other voters that are healthy.
    public var healthyOthers: Int

    public init(isHealthy: Bool, uptime: Duration, voters: Int = 0, healthyOthers: Int = 0) {
        self.isHealthy = isHealthy
        self.uptime = uptime
        self.voters = voters
        self.healthyOthers = healthyOthers
    }

    /// Why the host has to wait; `nil` if it may go down.
    public var refusal: HostFailure? {
        guard isHealthy else {
            if uptime >= Self.startupGracePeriod { return nil }
            return HostFailure(.unavailable, "this host's etcd member may still be starting")
        }
        guard voters > 1, healthyOthers < voters / 2 + 1 else { return nil }
        return HostFailure(
            .unavailable,
            "etcd would lose its quorum without this host: \(healthyOthers) of \(voters - 1) other members are healthy")
    }
}
