import Revisions

extension Forecast {
    /// The human-readable forecast, as lines.
    public var text: String {
        var lines = ["Rehearsed: \(headline)"]
        let completes = ending == .completes
        if let total { lines.append("  from approval to \(completes ? "completion" : "that point"): \(total.text)") }
        if let silence, silence.atMost > .zero {
            lines.append("  during that time, the cluster's API is unavailable to clients for \(silence.text)")
        }
        if let imageBytes {
            let (each, all) = (ByteCount.text(imageBytes), ByteCount.text(imageBytes * Int64(fetchingHosts)))
            lines.append("  \(fetchingHosts) hosts download \(each) each, \(all) in total")
        }
        for host in hosts {
            let begins =
                host.begins.map { "from \(Self.clock($0.typical))" } ?? (completes ? "not disrupted" : "not reached")
            let down = host.down.map { ", down for \($0.text)" } ?? ""
            lines.append("  \(host.name)  \(host.impact)  \(begins)\(down)")
        }
        lines += workloads.map { "  " + $0.line(\.text) }
        lines += notRehearsed.map { "  unknown: \($0)" }
        lines.append("If something goes wrong:")
        for trial in trials { lines += trial.lines }
        lines.append(durations.text)
        lines.append(
            "The rehearsal starts with all hosts and pods ready, covers only the workloads of layers, and takes for "
                + "granted that the hosts have enough CPU and memory for their pods.")
        return lines.joined(separator: "\n") + "\n"
    }

    private var headline: String {
        switch ending {
        case .completes:
            "the update completes" + (isSafe ? ", and no mishap that was tried takes the cluster down" : "")
        case .halts(let why, _): "the update halts: \(why)"
        case .waits(let why, let goesOn): "the update waits: \(why); until \(goesOn)"
        case .violatesAnInvariant(let text): "the update breaks an invariant of the simulator, which is a bug in Corbel: \(text)"
        }
    }

    /// Returns minutes and seconds.
    fileprivate static func clock(_ duration: Duration) -> String {
        let seconds = duration.components.seconds
        let rest = seconds % 60
        return "\(seconds / 60):\(rest < 10 ? "0" : "")\(rest)"
    }
}

extension StepDurations {
    /// A line that says where the durations come from.
    fileprivate var text: String {
        let known = Step.allCases.filter { self[$0].observations > 0 }.map { $0.rawValue.lowercased() }
        guard !known.isEmpty else { return "Durations are Corbel's defaults: this cluster has no history yet." }
        let all = "Durations are taken from this cluster's earlier updates"
        return known.count == Step.allCases.count
            ? all + "." : all + " (\(known.joined(separator: ", "))); the others are Corbel's defaults."
    }
}

extension Forecast.Estimate {
    fileprivate var text: String {
        let (low, high) = (Forecast.clock(atLeast), Forecast.clock(atMost))
        let middle = Forecast.clock(typical)
        return low == high ? "\(middle) min" : "\(middle) min (\(low) to \(high))"
    }
}

extension Forecast.Trial {
    fileprivate var lines: [String] {
        let workloads = workloadsDown.map { "; no pod of \($0) is ready" }.joined()
        let cluster = (run.clusterAnswers ? "" : "; the cluster's API does not answer") + workloads
        switch run.ending {
        case .completes: return ["  \(mishap.text): completes\(cluster)"]
        case .halts(let why, let goesOn):
            return ["  \(mishap.text): halts\(cluster)", "      \(why)", "      then: \(goesOn)"]
        case .waits(let why, let goesOn):
            return ["  \(mishap.text): waits\(cluster)", "      \(why)", "      until: \(goesOn)"]
        case .violatesAnInvariant(let text): return ["  \(mishap.text): BREAKS A LAW: \(text)"]
        }
    }
}
