extension Duration {
    /// Returns the delay of an exponential backoff that starts with this one.
    ///
    /// - Parameters:
    ///   - times: How often the delay has doubled. Any number is allowed; a negative one counts as 0.
    ///   - limit: The longest delay.
    public func doubled(_ times: Int, upTo limit: Duration) -> Duration {
        var delay = self
        for _ in 0..<min(max(times, 0), 64) where delay < limit { delay *= 2 }
        return min(delay, limit)
    }
}
