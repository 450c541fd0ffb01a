import TestSupport
import Testing

@testable import APIServer

@Suite("Rate limits")
struct RateLimiterTests {
    private let time = ManualClock()

    @Test("A rejected attempt consumes no tokens, and each user has a separate bucket")
    func limitsEachUserSeparately() {
        let limiter = RateLimiter(2, perSecond: 1, time: time)
        #expect((0..<4).map { _ in limiter.tryAcquire(of: "ada") } == [nil, nil, .seconds(1), .seconds(1)])
        #expect(limiter.tryAcquire(of: "vera") == nil)
        time.pass(.seconds(1))
        #expect(limiter.tryAcquire(of: "ada") == nil)
    }

    @Test("Beyond the user limit, new users share a bucket until full buckets are evicted")
    func excessUsersShareBucket() {
        let limiter = RateLimiter(1, perSecond: 4, userLimit: 2, time: time)
        for user in ["ada", "vera"] { #expect(limiter.tryAcquire(of: user) == nil) }
        for pause in [0, 250] {
            time.pass(.milliseconds(pause))
            #expect(["new", "newer"].map { limiter.tryAcquire(of: $0) } == [nil, .milliseconds(250)])
        }
        time.pass(.milliseconds(750))
        #expect(["new", "newer"].map { limiter.tryAcquire(of: $0) } == [nil, nil])
    }

    @Test("Reservations queue up, but never wait longer than the limit")
    func reservationsQueueUpToLimit() {
        let limiter = RateLimiter(2, perSecond: 1, time: time)
        func reserve() -> Duration? { limiter.reserve(2, of: "ada", limit: .seconds(5)) }
        #expect((0..<5).map { _ in reserve() } == [nil, .seconds(2), .seconds(4), .seconds(5), .seconds(5)])
        time.pass(.seconds(7))
        #expect(reserve() == nil, "the limit bounds the negative balance")
    }
}
