public import Effects
import Synchronization

/// A rate limit for each of many users: a token bucket with a fixed capacity that refills at a constant rate.
public final class RateLimiter: Sendable {
    private struct Bucket {
        var tokens: Double
        var time: Duration
    }

    private struct Buckets {
        /// Shared by all users who have no bucket of their own.
        var shared: Bucket
        var users: [String: Bucket] = [:]
        /// The earliest time at which full buckets are evicted again.
        var nextEviction = Duration.zero
    }

    private let capacity: Double
    private let perSecond: Double
    private let userLimit: Int
    private let time: any TimeSource
    private let state: Mutex<Buckets>

    /// - Parameter userLimit: The maximum number of users who have their own bucket at the same time.
    public init(_ capacity: Double, perSecond: Double, userLimit: Int = 1000, time: any TimeSource) {
        precondition(capacity > 0 && perSecond > 0, "a rate limit must be greater than zero")
        self.capacity = capacity
        self.perSecond = perSecond
        self.userLimit = userLimit
        self.time = time
        state = Mutex(Buckets(shared: Bucket(tokens: capacity, time: time.uptime)))
    }

    /// Removes tokens from a user's bucket. A `count` above the capacity needs a full bucket.
    ///
    /// - Returns: `nil` if the tokens were available. Otherwise none is removed, and the result is the time until they
    ///   will be.
    public func tryAcquire(_ count: Double = 1, of user: String) -> Duration? {
        withBucket(of: user) { tryAcquire(count, from: &$0) }
    }

    /// Removes tokens from a user's bucket even if its balance becomes negative, so that waiting callers proceed in
    /// order.
    ///
    /// - Parameter limit: The maximum delay. It bounds the negative balance.
    /// - Returns: `nil` if the tokens were available. Otherwise the time until the balance is zero again.
    public func reserve(_ count: Double, of user: String, limit: Duration) -> Duration? {
        withBucket(of: user) { bucket in
            bucket.tokens = max(bucket.tokens - count, -perSecond * (limit / .seconds(1)))
            return bucket.tokens < 0 ? .seconds(-bucket.tokens / perSecond) : nil
        }
    }

    /// Passes `body` the refilled bucket of a user.
    private func withBucket(of user: String, _ body: (inout Bucket) -> Duration?) -> Duration? {
        let now = time.uptime
        func use(_ bucket: inout Bucket) -> Duration? {
            refill(&bucket, at: now)
            return body(&bucket)
        }
        return state.withLock { state in
            if state.users[user] == nil, state.users.count >= userLimit, now >= state.nextEviction {
                evictFullBuckets(&state.users, at: now)
                // Otherwise, a flood of new users would cause a scan for each request.
                state.nextEviction = now + .seconds(1)
            }
            guard state.users[user] != nil || state.users.count < userLimit else {
                return use(&state.shared)
            }
            return use(&state.users[user, default: Bucket(tokens: capacity, time: now)])
        }
    }

    private func tryAcquire(_ count: Double, from bucket: inout Bucket) -> Duration? {
        let missing = min(count, capacity) - bucket.tokens
        guard missing <= 0 else { return .seconds(missing / perSecond) }
        bucket.tokens -= min(count, capacity)
        return nil
    }

    private func refill(_ bucket: inout Bucket, at now: Duration) {
        bucket.tokens = min(capacity, bucket.tokens + (now - bucket.time) / .seconds(1) * perSecond)
        bucket.time = now
    }

    /// Removes the buckets that are full, since new ones would be the same.
    private func evictFullBuckets(_ users: inout [String: Bucket], at now: Duration) {
        for name in Array(users.keys) {
            guard var bucket = users[name] else { continue }
            refill(&bucket, at: now)
            users[name] = bucket.tokens >= capacity ? nil : bucket
        }
    }
}
