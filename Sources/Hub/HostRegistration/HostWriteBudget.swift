import APIServer
public import CorbelAPI
public import Effects

/// Limits how many bytes each host may write over time. All handlers share one budget, and the store keeps every
/// version of an object in full for up to ten minutes.
public struct HostWriteBudget: Sendable {
    /// The leader of a site with three hosts writes 150 kB in the busiest minute of an update.
    private static let bytesPerMinute = 16.0 * 1024 * 1024

    private let limiter: RateLimiter

    public init(time: any TimeSource) {
        limiter = RateLimiter(
            Self.bytesPerMinute, perSecond: Self.bytesPerMinute / 60, userLimit: 100_000, time: time)
    }

    /// - Throws: `tooManyRequests` with the time after which the write would fit.
    public func spend(on object: JSONValue, by user: String) throws(StatusError) {
        guard let wait = limiter.tryAcquire(Double(object.encoded.count), of: user) else { return }
        throw StatusError(
            .tooManyRequests, "\(user) has exceeded the amount of data that a host may write in a minute",
            retryAfter: wait)
    }

    /// Limits a write to an EdgeHost. A registration token can create any number of hosts, so these share
    /// one limit until a cluster claims them.
    func spend(on host: EdgeHost) throws(StatusError) {
        let token = host.consumerCluster == nil ? host.registrationToken : nil
        try spend(
            on: host.json,
            by: token.map { "the registration token \(host.namespace)/\($0)" }
                ?? EdgeHost.userName(namespace: host.namespace, name: host.name))
    }
}
