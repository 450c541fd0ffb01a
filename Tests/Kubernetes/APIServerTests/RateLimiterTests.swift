import TestSupport
import Testing

@testable import APIServer

@Suite("Rate limits")
struct RateLimiterTests {
    private let time = ManualClock()

    @Test("What is not available is not taken, and each user has a bucket of their own")
    func take() {
        let limiter = RateLimiter(2, perSecond: 1, time: time)
        #expect((0..<4).map { _ in limiter.take(of: "ada") } == [nil, nil, .seconds(1), .seconds(1)])
        #expect(limiter.take(of: "vera") == nil)
        time.pass(.seconds(1))
        #expect(limiter.take(of: "ada") == nil)
    }

    @Test("Beyond the limit, new users share a bucket, and once a second they get those that others no longer need")
    func manyUsers() {
        let limiter = RateLimiter(1, perSecond: 4, userLimit: 2, time: time)
        for user in ["ada", "vera"] { #expect(limiter.take(of: user) == nil) }
        for pause in [0, 250] {
            time.pass(.milliseconds(pause))
            #expect(["new", "newer"].map { limiter.take(of: $0) } == [nil, .milliseconds(250)])
        }
        time.pass(.milliseconds(750))
        #expect(["new", "newer"].map { limiter.take(of: $0) } == [nil, nil])
    }

    @Test("Those who reserve wait one after the other, but never longer than the limit")
    func reserve() {
        let limiter = RateLimiter(2, perSecond: 1, time: time)
        func reserve() -> Duration? { limiter.reserve(2, of: "ada", limit: .seconds(5)) }
        #expect((0..<5).map { _ in reserve() } == [nil, .seconds(2), .seconds(4), .seconds(5), .seconds(5)])
        time.pass(.seconds(7))
        #expect(reserve() == nil, "the bucket owed no more than the limit")
    }
}
