import CorbelAPI

/// Exponential backoff with jitter: each failure lengthens the delay, up to a limit.
public struct Backoff: Sendable, Hashable {
    /// The delay after the first failure.
    public var base: Duration
    /// The longest possible delay, including jitter.
    public var limit: Duration
    /// The largest share of the delay, 0...1, that is randomly subtracted, so that clients that failed together do
    /// not retry together.
    public var jitter: Double

    public init(
        base: Duration = .milliseconds(200), limit: Duration = .seconds(60), jitter: Double = 0.25
    ) {
        precondition(base > .zero && limit >= base, "a backoff requires 0 < base <= limit")
        precondition((0...1).contains(jitter), "a backoff requires a jitter in 0...1")
        self.base = base
        self.limit = limit
        self.jitter = jitter
    }

    /// Returns the delay after the given number of failures, counted from 1. `random` lies in 0..<1.
    public func delay(failures: Int, random: Double) -> Duration {
        precondition((0..<1).contains(random), "random must be in 0..<1")
        return base.doubled(failures - 1, upTo: limit) * (1 - jitter * random)
    }
}
