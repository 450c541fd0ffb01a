import CorbelAPI
import Revisions

extension Forecast {
    /// The human-readable forecast, as lines.
    public var text: String {
        var lines = ["Rehearsed: \(headline)"]
        let completes = ending == .completes
        if let total { lines.append("  from approval to \(completes ? "completion" : "that point"): \(total.text)") }
        if let apiDowntime, apiDowntime.atMost > .zero {
            lines.append("  during that time, the cluster's API is unavailable to clients for \(apiDowntime.text)")
        }
        for host in hosts {
            let startText =
                host.start.map { "from \($0.typical.goNotation)" } ?? (completes ? "not disrupted" : "not reached")
            let down = host.down.map { ", down for \($0.text)" } ?? ""
            lines.append("  \(host.name)  \(host.impact.rawValue)  \(startText)\(down)")
        }
        lines += workloads.map { "  " + $0.line(\.text) }
        lines += notRehearsed.map { "  unknown: \($0)" }
        lines.append("If something goes wrong:")
        for trial in trials { lines += trial.lines }
        let scaled = "Times are scaled to this cluster's earlier updates of the same kind (\(precedents))."
        lines.append(precedents > 0 ? scaled : durations.text)
        let scope =
            usesSiteWorkloads
            ? "and with the workloads, budgets and free capacity that the site has now."
            : "covers only the workloads of layers, and assumes that hosts have enough CPU and memory."
        lines.append("The rehearsal starts with all hosts and pods ready, \(scope)")
        return lines.joined(separator: "\n") + "\n"
    }

    private var headline: String {
        switch ending {
        case .completes:
            "the update completes" + (isSafe ? ", and no fault scenario takes the cluster down" : "")
        case .halts(let message, _): "the update halts: \(message)"
        case .waits(let message, let unblockedBy): "the update waits: \(message); until \(unblockedBy)"
        case .violatesAnInvariant(let text): "the update violates an invariant (a bug in Corbel): \(text)"
        }
    }
}

extension StepDurations {
    /// A line that says where the durations come from.
    fileprivate var text: String {
        let sources = [("this cluster's earlier updates", ownSteps), ("similar clusters", borrowedSteps)]
            .filter { !$1.isEmpty }
            .map { "\($0) (\($1.map { $0.rawValue.lowercased() }.joined(separator: ", ")))" }
        guard !sources.isEmpty else { return "Durations are Corbel's defaults: this cluster has no history yet." }
        let isComplete = ownSteps.count + borrowedSteps.count == Step.allCases.count
        return "Durations are taken from \(sources.joined(separator: " and from "))"
            + (isComplete ? "." : "; the other steps have Corbel's defaults.")
    }
}

extension Forecast.Estimate {
    fileprivate var text: String {
        let (low, high) = (atLeast.goNotation, atMost.goNotation)
        let middle = typical.goNotation
        return low == high ? middle : "\(middle) (\(low) to \(high))"
    }
}

extension Forecast.Trial {
    fileprivate var lines: [String] {
        let workloads = workloadsDown.map { "; no pod of \($0) is ready" }.joined()
        let cluster = (run.isAPIAvailable ? "" : "; the cluster's API is unavailable") + workloads
        switch run.ending {
        case .completes: return ["  \(scenario.text): completes\(cluster)"]
        case .halts(let message, let unblockedBy):
            return ["  \(scenario.text): halts\(cluster)", "      \(message)", "      then: \(unblockedBy)"]
        case .waits(let message, let unblockedBy):
            return ["  \(scenario.text): waits\(cluster)", "      \(message)", "      until: \(unblockedBy)"]
        case .violatesAnInvariant(let text): return ["  \(scenario.text): VIOLATES AN INVARIANT: \(text)"]
        }
    }
}
