public import CorbelAPI
public import Revisions

/// A human-readable summary of an update's forecast.
public struct ForecastText: Sendable {
    /// The maximum number of items in a list.
    private static let limit = 3

    private let update: ClusterUpdate
    private let forecast: ForecastRecord?

    /// - Parameter preflight: The current findings about the cluster and its hosts. Without it, the findings of
    ///   the rehearsal apply.
    public init(update: ClusterUpdate, after preflight: Preflight? = nil) {
        self.update = update
        forecast = ForecastRecord(of: update, after: preflight)
    }

    /// The forecast as one sentence, such as `2m29s (2m9s to 2m54s), safe; till/till: 1 of 2 pods stay ready, fewer
    /// than all for 40s`, or `nil` if there is none.
    public var sentence: String? {
        if let refused = update.forecast?.refusal {
            return "none: \(refused.message)"
        }
        guard let forecast else { return update.awaitsApproval ? "not rehearsed yet" : nil }
        let time = forecast.total.map { $0.text + ", " } ?? ""
        let parts = [Self.verdict(forecast), Self.workloads(forecast), Self.findings(forecast)]
        return time + parts.compactMap(\.self).joined(separator: "; ")
    }

    /// Returns how long a progressing update still takes, such as `about 2m10s left`; `nil` for other updates.
    ///
    /// The forecast counts from the host that finished last, so an early delay does not shorten the estimate.
    public func remainder(at now: Timestamp) -> String? {
        guard update.phase == .progressing, let forecast, let total = forecast.total, let start = update.startedAt
        else { return nil }
        let milestones = update.hostStatuses.compactMap { status -> (actual: Timestamp, expected: Duration)? in
            guard let actual = status.completedAt,
                let end = forecast.hosts.first(where: { $0.name == status.name })?.end
            else { return nil }
            return (actual, end.typical)
        }
        // Hosts may finish in another order than the forecast has, so the two maxima are taken apart.
        let elapsed = now - (milestones.map(\.actual).max() ?? start)
        let left = total.typical - (milestones.map(\.expected).max() ?? .zero) - max(elapsed, .zero)
        guard left >= .seconds(1) else { return "taking longer than forecast" }
        return "about \(Duration.seconds(left.components.seconds).goNotation) left"
    }

    private static func verdict(_ forecast: ForecastRecord) -> String {
        guard forecast.ending == .completes else {
            let why = forecast.message.map { ": " + $0 } ?? ""
            return "not safe: it does not complete (\(forecast.ending?.rawValue ?? ""))\(why)"
        }
        if forecast.isSafe == true { return "safe" }
        let unknown = list(forecast.notRehearsed)
        guard forecast.isUnsafe else { return "not known to be safe: \(unknown)" }
        let text = forecast.dangers.isEmpty ? "not safe" : "not safe " + list(forecast.dangers.map { "if \($0)" })
        return unknown.isEmpty ? text : "\(text); unknown: \(unknown)"
    }

    /// Describes the most affected workload.
    private static func workloads(_ forecast: ForecastRecord) -> String? {
        guard let worst = forecast.workloads.worst else { return nil }
        let others = forecast.workloads.count(where: \.isHarmed) - 1
        return worst.line(\.text) + (others > 0 ? " (\(others) more are affected)" : "")
    }

    private static func findings(_ forecast: ForecastRecord) -> String? {
        let count = forecast.findings.count { $0.severity != .warns }
        let blocking = forecast.findings.count { $0.severity == .blocks }
        guard count > 0 else { return nil }
        let found = count == 1 ? "1 finding" : "\(count) findings"
        return "\(found) not included in the forecast" + (blocking > 0 ? ", \(blocking) of them blocking" : "")
    }

    private static func list(_ texts: [String]) -> String {
        let omitted = texts.count - limit
        return texts.prefix(limit).joined(separator: "; ") + (omitted > 0 ? "; and \(omitted) more" : "")
    }
}

extension ForecastRecord.Estimate {
    /// The time with its range, such as `2m29s (2m9s to 2m54s)`, or the time alone if all runs took equally long.
    public var text: String {
        let (least, most) = (atLeast.goNotation, atMost.goNotation)
        return least == most ? typical.goNotation : "\(typical.goNotation) (\(least) to \(most))"
    }
}
