import APIMachinery
public import CorbelAPI
public import Revisions

/// A human-readable summary of an update's forecast.
public struct ForecastText: Sendable {
    /// The number of items that a list names before it is cut short.
    private static let limit = 3

    private let update: ClusterUpdate
    private let forecast: UpdateForecast?

    /// - Parameter preflight: The current findings about the cluster and its hosts. Without it, the findings of
    ///   the rehearsal apply.
    public init(update: ClusterUpdate, after preflight: Preflight? = nil) {
        self.update = update
        forecast = UpdateForecast(of: update, after: preflight)
    }

    /// Whether the update is safe, as far as the forecast can tell.
    public var isSafe: Bool { forecast?.isSafe == true }

    /// The forecast as one sentence, such as `2m29s (2m9s to 2m54s), safe; till/till: 1 of 2 pods stay ready, fewer
    /// than all for 40s`, or `nil` if there is none.
    public var sentence: String? {
        if let refused = update.forecast?["refused"] {
            return "none: \(refused["message"]?.stringValue ?? refused["reason"]?.stringValue ?? "")"
        }
        guard let forecast else { return update.awaitsApproval ? "not rehearsed yet" : nil }
        let time = forecast.total.map { $0.text + ", " } ?? ""
        let parts = [Self.judgement(forecast), Self.workloads(forecast), Self.findings(forecast)]
        return time + parts.compactMap(\.self).joined(separator: "; ")
    }

    private static func judgement(_ forecast: UpdateForecast) -> String {
        guard forecast.ending == "Completes" else {
            let why = forecast.message.isEmpty ? "" : ": " + forecast.message
            return "not safe: it does not complete (\(forecast.ending))\(why)"
        }
        if forecast.isSafe { return "safe" }
        let unknown = list(forecast.notRehearsed)
        guard forecast.isUnsafe else { return "not known to be safe: \(unknown)" }
        let verdict = forecast.dangers.isEmpty ? "not safe" : "not safe: " + list(forecast.dangers)
        return unknown.isEmpty ? verdict : "\(verdict); unknown: \(unknown)"
    }

    /// Describes the most affected workload.
    private static func workloads(_ forecast: UpdateForecast) -> String? {
        guard let worst = forecast.workloads.worst else { return nil }
        let others = forecast.workloads.count(where: \.isHarmed) - 1
        return worst.line(\.text) + (others > 0 ? " (\(others) more are affected)" : "")
    }

    private static func findings(_ forecast: UpdateForecast) -> String? {
        let (count, blocking) = (forecast.findings.count, forecast.findings.count { $0.severity == .blocks })
        guard count > 0 else { return nil }
        let found = count == 1 ? "1 finding" : "\(count) findings"
        return "\(found) not included in the forecast" + (blocking > 0 ? ", \(blocking) of them blocking" : "")
    }

    private static func list(_ texts: [String]) -> String {
        let rest = texts.count - limit
        return texts.prefix(limit).joined(separator: "; ") + (rest > 0 ? "; and \(rest) more" : "")
    }
}

extension UpdateForecast.Estimate {
    /// The time with its range, such as `2m29s (2m9s to 2m54s)`, or the time alone if all runs took equally long.
    public var text: String {
        let (least, most) = (HumanDuration.text(atLeast), HumanDuration.text(atMost))
        let typical = HumanDuration.text(typical)
        return least == most ? typical : "\(typical) (\(least) to \(most))"
    }
}
