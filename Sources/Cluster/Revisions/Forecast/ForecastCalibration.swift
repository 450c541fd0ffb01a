public import CorbelAPI

/// A comparison of a forecast with what happened, once the update has completed.
///
/// Times are measured by the site's clock, from `status.startedAt`. They include pauses and retries.
public struct ForecastCalibration: Sendable, Hashable {
    public struct Comparison: Sendable, Hashable {
        public var expected: ForecastRecord.Estimate
        public var actual: Duration

        /// Whether `actual` is within the expected range, give or take the one-second resolution of timestamps.
        public var isWithin: Bool {
            actual >= expected.atLeast - .seconds(1) && actual <= expected.atMost + .seconds(1)
        }

        init?(_ expected: ForecastRecord.Estimate?, from start: Timestamp, to end: Timestamp?) {
            guard let expected, let end else { return nil }
            self.expected = expected
            actual = end - start
        }
    }

    public struct Host: Sendable, Hashable {
        public var name: String
        /// When the host was first disrupted; `nil` if the forecast or the status lacks the time.
        public var start: Comparison?
        /// When the host's update finished.
        public var end: Comparison?
    }

    public var total: Comparison
    /// In the order of the forecast.
    public var hosts: [Host]

    /// Creates the comparison; `nil` if the update has not completed or has no forecast.
    public init?(of update: ClusterUpdate) {
        guard update.phase == .completed, let forecast = ForecastRecord(of: update), let start = update.startedAt,
            let total = Comparison(forecast.total, from: start, to: update.completedAt)
        else { return nil }
        self.total = total
        let statuses = update.hostStatuses
        hosts = forecast.hosts.compactMap { host -> Host? in
            guard let status = statuses.first(where: { $0.name == host.name }) else { return nil }
            return Host(
                name: host.name, start: Comparison(host.start, from: start, to: status.startedAt),
                end: Comparison(host.end, from: start, to: status.completedAt))
        }
    }

    /// Whether all comparisons are within their ranges.
    public var isWithin: Bool {
        ([total] + hosts.flatMap { [$0.start, $0.end].compactMap(\.self) }).allSatisfy(\.isWithin)
    }

    /// `{within, total, hosts: [{name, start?, end?}]}`, where `total`, `start` and `end` are `{expectedSeconds:
    /// {typical, atLeast, atMost}, actualSeconds, within}`. Fields are added, never changed.
    public var json: JSONValue {
        [
            "within": .bool(isWithin), "total": total.json,
            "hosts": .array(
                hosts.map { host in
                    var json: JSONValue = ["name": .string(host.name)]
                    json["start"] = host.start?.json
                    json["end"] = host.end?.json
                    return json
                }),
        ]
    }
}

extension ForecastCalibration.Comparison {
    fileprivate var json: JSONValue {
        [
            "expectedSeconds": expected.json, "actualSeconds": JSONValue(actual.components.seconds),
            "within": .bool(isWithin),
        ]
    }
}
