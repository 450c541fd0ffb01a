public import Effects
import Synchronization

/// A rate limit for each of many users: a token bucket with a fixed capacity that refills at a constant rate.
public final class RateLimiter: Sendable {
    private struct Bucket {
        var left: Double
        var time: Duration
    }

    private struct Buckets {
        /// Shared by all users who have no bucket of their own.
        var others: Bucket
        var users: [String: Bucket] = [:]
        /// When the next search for full buckets may take place.
        var nextSearch = Duration.zero
    }

    private let amount: Double
    private let perSecond: Double
    private let userLimit: Int
    private let time: any TimeSource
    private let state: Mutex<Buckets>

    /// - Parameter userLimit: The maximum number of users who have their own bucket at the same time.
    public init(_ amount: Double, perSecond: Double, userLimit: Int = 1000, time: any TimeSource) {
        precondition(amount > 0 && perSecond > 0, "a rate limit must be greater than zero")
        self.amount = amount
        self.perSecond = perSecond
        self.userLimit = userLimit
        self.time = time
        state = Mutex(Buckets(others: Bucket(left: amount, time: time.uptime)))
    }

    /// Takes an amount from the bucket of a user. An amount above the capacity takes a full bucket.
    ///
    /// - Returns: `nil` if the amount was available. Otherwise nothing is taken, and the result is the time until
    ///   it will be.
    public func take(_ wanted: Double = 1, of user: String) -> Duration? {
        withBucket(of: user) { take(wanted, from: &$0) }
    }

    /// Takes an amount from the bucket of a user in any case, so that those who wait are served in the order in which
    /// they came.
    ///
    /// - Parameter limit: The longest result. A bucket owes no more than it refills in that time.
    /// - Returns: `nil` if the amount was available. Otherwise the time until the bucket has refilled what it owes.
    public func reserve(_ wanted: Double, of user: String, limit: Duration) -> Duration? {
        withBucket(of: user) { bucket in
            bucket.left = max(bucket.left - wanted, -perSecond * (limit / .seconds(1)))
            return bucket.left < 0 ? .seconds(-bucket.left / perSecond) : nil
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
            if state.users[user] == nil, state.users.count >= userLimit, now >= state.nextSearch {
                forget(&state.users, at: now)
                // Otherwise, a flood of new users would cause a search for each request.
                state.nextSearch = now + .seconds(1)
            }
            guard state.users[user] != nil || state.users.count < userLimit else {
                return use(&state.others)
            }
            return use(&state.users[user, default: Bucket(left: amount, time: now)])
        }
    }

    private func take(_ wanted: Double, from bucket: inout Bucket) -> Duration? {
        let missing = min(wanted, amount) - bucket.left
        guard missing <= 0 else { return .seconds(missing / perSecond) }
        bucket.left -= min(wanted, amount)
        return nil
    }

    private func refill(_ bucket: inout Bucket, at now: Duration) {
        bucket.left = min(amount, bucket.left + (now - bucket.time) / .seconds(1) * perSecond)
        bucket.time = now
    }

    /// Removes the buckets that are full, since new ones would be the same.
    private func forget(_ users: inout [String: Bucket], at now: Duration) {
        for name in Array(users.keys) {
            guard var bucket = users[name] else { continue }
            refill(&bucket, at: now)
            users[name] = bucket.left >= amount ? nil : bucket
        }
    }
}
