public import CorbelAPI

extension ClockStatus {
    /// Records how far the host's clock is ahead of others. The status changes only if a clock really does.
    ///
    /// - Parameters:
    ///   - hub: The offset from the hub; `nil` if it is unknown.
    ///   - controlPlane: The offsets from the other control-plane hosts. Only the smallest counts, so that one wrong
    ///     clock is not reported by every host.
    public mutating func record(hub: Duration?, controlPlane: [Duration]) {
        let closest = controlPlane.map { $0 / .seconds(1) }.min { abs($0) < abs($1) }
        self.hubOffset = Self.report(hub.map { $0 / .seconds(1) }, after: self.hubOffset, threshold: 120)
        self.siteOffset = Self.report(closest, after: self.siteOffset, threshold: 2)
    }

    /// A reported offset stays until the measurement is a third off, so noise around the threshold causes no writes.
    private static func report(_ seconds: Double?, after previous: Int?, threshold: Double) -> Int? {
        guard let seconds else { return nil }
        if let previous, abs(seconds - Double(previous)) <= abs(Double(previous)) / 3 { return previous }
        return abs(seconds) < threshold ? nil : min(max(Int(seconds.rounded()), -offsetLimit), offsetLimit)
    }
}
