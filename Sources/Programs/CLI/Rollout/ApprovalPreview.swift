import CorbelAPI
import Planning
import Reports
import Revisions

/// The plan of an update, as shown to the user who approves it.
struct ApprovalPreview: Sendable {
    let update: ClusterUpdate
    let findings: UpdateFindings
    /// Whether the user lets the update start outside the maintenance windows.
    var ignoresWindows = false

    var lines: [String] {
        let plan = update.plan
        let layers = plan.layers.flatMap { layer -> [String] in
            let changes = layer.changes.flatMap { change in
                ObjectDiff(change)?.lines(titled: change.path, isFolded: true)
                    ?? ["    \(change.difference): \(change.impact.rawValue), rule \(change.ruleID)"]
            }
            return ["  \(layer.name): \(layer.change) (\(layer.impact.rawValue))"] + changes
        }
        let hosts = update.plan.hosts.map(\.name).joined(separator: ", ")
        let title =
            "\(update.name): \(update.plan.impact.rawValue)" + (hosts.isEmpty ? "" : "; hosts in order: \(hosts)")
        let settings = plan.settings.map { "  \($0.difference): \($0.impact.rawValue), rule \($0.ruleID)" }
        let check = update.forecast?.contentCheck ?? ContentCheck()
        let changes = layers + settings + sentences("package", check.packageChanges)
        return [update.citation, title] + sentences("warning", plan.warnings.map(\.message))
            + sentences("steps", [plan.laterSteps].compactMap(\.self)) + changes
            + sentences("vulnerabilities", [check.fixes].compactMap(\.self)) + sentences("restarts", plan.restarts)
            + sentences("look closely", plan.highlights) + sentences("cannot be undone", plan.irreversible)
            + sentences("downtime", [plan.downtime].compactMap(\.self))
            + sentences("when", [ignoresWindows ? nil : findings.window].compactMap(\.self))
            + sentences("fallback", [findings.fallback].compactMap(\.self))
            + sentences("download", [update.forecast?.downloadBytes.map(ByteCount.text)].compactMap(\.self))
            + sentences("forecast", [findings.forecast].compactMap(\.self))
            + findings.findings.flatMap { ["  \($0.summary)", "    \($0.remedy)"] }
    }

    private func sentences(_ title: String, _ sentences: [String]) -> [String] { sentences.map { "  \(title): \($0)" } }
}
