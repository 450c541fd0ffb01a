import CorbelAPI
import Reports
import Revisions

/// The plan of an update, as shown to the user who approves it.
struct ApprovalPreview: Sendable {
    let update: ClusterUpdate
    /// The findings of a preflight check as of now, if the user may see them.
    var preflight: Preflight?
    /// Whether the user lets the update begin outside the maintenance windows.
    var ignoresWindows = false

    var lines: [String] {
        let plan = update.plan
        let layers = (plan["layers"]?.arrayValue ?? []).flatMap { layer -> [String] in
            let name = layer["layer"]?.stringValue ?? ""
            let impact = layer["impact"]?.stringValue ?? ""
            return ["  \(name): \(layer["change"]?.stringValue ?? "") (\(impact))"]
                + (layer["changes"]?.arrayValue ?? []).map { change in
                    "    \(change["path"]?.stringValue ?? ""): \(change["impact"]?.stringValue ?? ""), "
                        + "rule \(change["rule", "id"]?.stringValue ?? "")"
                }
        }
        let hosts = update.plannedHosts.map(\.host.name).joined(separator: ", ")
        let title =
            "\(update.name): \(update.plannedImpact.rawValue)" + (hosts.isEmpty ? "" : "; hosts in order: \(hosts)")
        return [title] + layers + sentences("cannot be undone", plan["irreversible"]?.stringList ?? [])
            + sentences("downtime", [plan["downtime"]?.stringValue].compactMap(\.self))
            + sentences("when", [ignoresWindows ? nil : preflight?.window?.text].compactMap(\.self))
            + sentences("forecast", [ForecastText(update: update, after: preflight).sentence].compactMap(\.self))
            + findings
    }

    private var findings: [String] {
        (preflight?.findings ?? UpdateForecast(of: update)?.findings ?? []).flatMap {
            ["  \($0.line)", "    \($0.remedy)"]
        }
    }

    private func sentences(_ title: String, _ sentences: [String]) -> [String] { sentences.map { "  \(title): \($0)" } }
}
