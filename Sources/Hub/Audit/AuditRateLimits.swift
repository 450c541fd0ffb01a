import APIServer
import CorbelAPI
import Effects

/// Rate limits for audit lines. Lines beyond a limit are only counted, so that a flood does not displace others.
///
/// All anonymous users share one limit, and each host has its own. Other users are limited only in requests that change
/// nothing: failures, and connections to sites.
struct AuditRateLimits: Sendable {
    let hostGroup: String
    private let anonymousLimiter: RateLimiter
    private let hostLimiter: RateLimiter
    private let userLimiter: RateLimiter

    init(hostGroup: String, time: any TimeSource) {
        self.hostGroup = hostGroup
        anonymousLimiter = RateLimiter(200, perSecond: 20, time: time)
        // The host that leads a site writes every few seconds during an update. A stolen certificate is
        // valid for a month.
        hostLimiter = RateLimiter(1000, perSecond: 1, userLimit: 100_000, time: time)
        userLimiter = RateLimiter(200, perSecond: 20, time: time)
    }

    func allow(_ record: AuditRecord, of user: UserInfo, isChange: Bool) -> Bool {
        let isHost = user.groups.contains(hostGroup)
        let limit = user.isAnonymous ? anonymousLimiter : isHost ? hostLimiter : isChange ? nil : userLimiter
        guard let limit else { return true }
        // A long line counts as several.
        let lines = 1 + record.json.encoded.count / 1024
        return limit.tryAcquire(Double(lines), of: user.isAnonymous ? "" : user.name) == nil
    }
}
