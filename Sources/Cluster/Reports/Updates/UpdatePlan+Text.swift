public import CorbelAPI
public import Revisions

extension UpdatePlan {
    /// The number of lines of a layer after which its further objects are only named.
    private static let layerLineLimit = 1000

    /// The human-readable plan, as `corbel plan` prints it: lines without colours, each ending with a line break.
    public var text: String {
        let sections = [
            header, stepLines, layerLines, createdLines, settingLines, variableLines, hostLines,
            list("Pods that restart", restarts),
            list("Look closely", highlights), list("Warnings", warnings.map(\.message)),
            list("Cannot be undone", irreversible), list("Downtime", downtime.map { [$0] } ?? []),
        ]
        return sections.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") }.joined(separator: "\n\n") + "\n"
    }

    private var header: [String] {
        let revisions =
            fromRevision.map { $0 == toRevision ? toRevision : "\($0) -> \(toRevision)" }
            ?? "\(toRevision) (new cluster)"
        let first = "Cluster \(clusterName): \(revisions)"
        guard hasChanges else { return [first, "No changes to what its hosts run."] }
        return [first] + (fromRevision == nil ? [] : ["Title: \(title)"]) + ["Impact: \(impact.rawValue), \(effect)"]
    }

    /// After an interrupted rollout, some hosts may be up to date already.
    private var effect: String {
        let touched = hosts.filter(\.impact.touchesHosts).map(\.name)
        guard impact.touchesHosts, touched.count < hosts.count else { return impact.effect }
        return touched.isEmpty
            ? "but no host needs it" : "for \(touched.joined(separator: ", ")); the other hosts are not affected"
    }

    private var stepLines: [String] {
        let lines = steps.enumerated().map { "\($0 + 1). \($1.title)\($0 == 0 ? " (the update below)" : "")" }
        return list("Steps, which one approval covers", steps.count > 1 ? lines : [])
    }

    private var layerLines: [String] {
        diff.changedLayers.flatMap { layer -> [String] in
            let title = "\(sign(layer.change)) \(layer.name) (\(layer.type.rawValue), profile \(layer.profile))"
            return ["\(title): \(layer.impact.rawValue)"] + changeLines(layer)
        }
    }

    /// The layers of a new cluster have one line for each kind of object, without a rule.
    private func changeLines(_ layer: PlanRecord.Layer) -> [String] {
        let counts = layer.changes.filter { $0.path.hasPrefix("manifests/") && $0.to?.intValue != nil }
        var shown: [String] = []
        for change in layer.changes where !counts.contains(change) {
            let isLeftOut = isFolded && shown.count > Self.layerLineLimit && ObjectDiff(change) != nil
            let sign = change.from == nil ? "+" : change.to == nil ? "-" : "~"
            shown += isLeftOut ? ["    \(sign) \(change.path) (`corbel plan --full` shows it)"] : lines(change)
        }
        return shown + counts.map { "    + \($0.path.dropFirst("manifests/".count)): \($0.to?.intValue ?? 0)" }
    }

    private func sign(_ kind: PlanRecord.Layer.Kind) -> String {
        switch kind {
        case .added: "+"
        case .removed: "-"
        case .changed, .unchanged: "~"
        }
    }

    private func lines(_ change: PlanRecord.Change) -> [String] {
        let touched = hosts(touchedBy: change)
        let isAll = change.impact.touchesHosts && touched.count == hosts.count
        let scope = isAll ? "all hosts" : touched.isEmpty ? "no host" : touched.joined(separator: ", ")
        return differenceLines(change)
            + ["        \(change.impact.rawValue), \(scope); rule \(change.ruleID) (\(change.ruleText))"]
    }

    private func differenceLines(_ change: PlanRecord.Change) -> [String] {
        ObjectDiff(change)?.lines(titled: change.path, isFolded: isFolded)
            ?? ["    \(change.difference)"]
    }

    private var createdLines: [String] {
        let objects = isFolded ? [] : createdObjects.flatMap(differenceLines)
        return objects.isEmpty ? [] : ["Objects of the layers:"] + objects
    }

    private var settingLines: [String] {
        diff.settings.isEmpty ? [] : ["Settings:"] + diff.settings.flatMap(lines)
    }

    private var variableLines: [String] {
        list("Variables", diff.variables.map { "\($0.name): \(display($0.from)) -> \(display($0.to))" })
    }

    private var hostLines: [String] {
        guard hasChanges, !hosts.isEmpty else { return [] }
        let pools = Set(hosts.filter { $0.role == .worker }.map(\.pool))
        return [pools.count > 1 ? "Hosts, in order (the pools of workers proceed side by side):" : "Hosts, in order:"]
            + hosts.enumerated().map { index, host in
                let role = host.isWitness ? "witness" : host.role.rawValue
                return "    \(index + 1). \(host.name) (\(role), pool \(host.pool)): \(host.impact.rawValue)"
            }
    }

    private func list(_ title: String, _ items: [String]) -> [String] {
        items.isEmpty ? [] : ["\(title):"] + items.map { "    \($0)" }
    }
}

extension PlanRecord.Change {
    /// The path and both values in one line, such as `version: 1.0.0 -> 1.1.0`.
    public var difference: String { "\(self.path): \(display(self.from)) -> \(display(self.to))" }
}

private func display(_ value: JSONValue?) -> String {
    guard let value else { return "none" }
    let text = value.stringValue.map { $0.contains("\n") ? value.encodedText : $0 } ?? value.encodedText
    return text.count <= 120 ? text : "\(text.prefix(117))..."
}

extension Impact {
    /// The effect, as the end of a sentence.
    fileprivate var effect: String {
        switch self {
        case .noOp: "nothing happens"
        case .configReload: "hosts reload their configuration, nothing restarts"
        case .workloadRollout: "objects change, and pods restart if their template or configuration does"
        case .agentRestart: "the agent restarts on every host, the control plane first, and pods keep running"
        case .serviceRestart: "services restart on every host, the control plane first"
        case .rollingUpgrade: "hosts are drained and upgraded one by one"
        case .reboot: "every host reboots, the control plane first"
        case .repave: "every host is repaved, the control plane first"
        }
    }
}
