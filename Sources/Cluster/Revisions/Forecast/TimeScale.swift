public import CorbelAPI

/// Scales the times of a rehearsal to those of real updates of the same kind. These include what the simulator can
/// only guess, such as how long the cluster's pods take to stop and to start.
public struct TimeScale: Sendable {
    public typealias Estimate = ForecastRecord.Estimate

    /// The number of real updates that count.
    public let count: Int
    /// The duration of the whole update.
    public let total: Estimate
    private let factor: Double

    /// Returns `nil` if no real update counts.
    public init?(rehearsed: Estimate?, measured all: [Duration]) {
        guard let typical = rehearsed?.typical, typical > .zero else { return nil }
        // A much longer update was paused or halted, or has waited for a maintenance window.
        let measured = all.filter { $0 <= max(typical * 2, .seconds(600)) }.sorted()
        guard let shortest = measured.first, let longest = measured.last else { return nil }
        count = measured.count
        // A few updates do not show the whole range.
        total = Estimate(typical: measured[count / 2], atLeast: shortest * 0.8, atMost: longest * 1.2)
        factor = total.typical / typical
    }

    /// Returns a point in time of the rehearsal at this scale.
    public func scaled(_ time: Estimate?) -> Estimate? {
        time.map { Estimate(typical: $0.typical * factor, atLeast: $0.atLeast * factor, atMost: $0.atMost * factor) }
    }
}

extension ForecastRecord {
    /// Returns the forecast with the times of a cluster's `ProposedChange.precedents`, if the update completes.
    public func scaled(to precedents: [Duration]) -> ForecastRecord {
        guard self.ending == .completes, let scale = TimeScale(rehearsed: self.total, measured: precedents) else {
            return self
        }
        var record = self
        record.total = scale.total
        record.durationSource = .history
        record.hosts = self.hosts.map { rehearsed in
            var host = rehearsed
            host.start = scale.scaled(rehearsed.start)
            host.end = scale.scaled(rehearsed.end)
            return host
        }
        return record
    }
}
