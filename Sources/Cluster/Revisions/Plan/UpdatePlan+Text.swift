import CorbelAPI

extension UpdatePlan {
    /// The human-readable plan, as `corbel plan` prints it: lines without colours, each ending with a line break.
    public var text: String {
        let sections =
            [header, layerLines, variableLines, hostLines, list("Warnings", warnings.map(\.message))]
            + [list("Cannot be undone", irreversible), list("Downtime", downtime.map { [$0] } ?? [])]
        return sections.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") }.joined(separator: "\n\n") + "\n"
    }

    private var header: [String] {
        let revisions =
            fromRevision.map { $0 == toRevision ? toRevision : "\($0) -> \(toRevision)" }
            ?? "\(toRevision) (new cluster)"
        let title = "Cluster \(clusterName): \(revisions)"
        return hasChanges
            ? [title, "Impact: \(impact.rawValue), \(effect)"] : [title, "No changes to what its hosts run."]
    }

    /// After an interrupted rollout, some hosts may be up to date already.
    private var effect: String {
        let touched = hosts.filter(\.impact.touchesHosts).map(\.name)
        guard impact.touchesHosts, touched.count < hosts.count else { return impact.effect }
        return touched.isEmpty
            ? "but no host needs it" : "for \(touched.joined(separator: ", ")); the other hosts are not affected"
    }

    private var layerLines: [String] {
        diff.changedLayers.flatMap { layer -> [String] in
            let title = "\(sign(layer.change)) \(layer.name) (\(layer.type.rawValue), profile \(layer.profile))"
            return ["\(title): \(layer.impact.rawValue)"] + layer.changes.flatMap(lines)
        }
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
        return [
            "    \(change.path): \(display(change.from)) -> \(display(change.to))",
            "        \(change.impact.rawValue), \(scope); rule \(change.ruleID) (\(change.ruleText))",
        ]
    }

    private var variableLines: [String] {
        list("Variables", diff.variables.map { "\($0.name): \(display($0.from)) -> \(display($0.to))" })
    }

    private var hostLines: [String] {
        guard hasChanges, !hosts.isEmpty else { return [] }
        return ["Hosts, in order:"]
            + hosts.enumerated().map { index, host in
                "    \(index + 1). \(host.name) (\(host.role.rawValue), pool \(host.pool)): \(host.impact.rawValue)"
            }
    }

    private func list(_ title: String, _ items: [String]) -> [String] {
        items.isEmpty ? [] : ["\(title):"] + items.map { "    \($0)" }
    }

    private func display(_ value: JSONValue?) -> String {
        guard let value else { return "none" }
        let text = value.stringValue.map { $0.contains("\n") ? value.encodedText : $0 } ?? value.encodedText
        return text.count <= 120 ? text : "\(text.prefix(117))..."
    }
}

extension Impact {
    /// The effect, as the end of a sentence.
    fileprivate var effect: String {
        switch self {
        case .noOp: "nothing happens"
        case .configReload: "hosts reload their configuration, nothing restarts"
        case .workloadRollout: "pods restart"
        case .serviceRestart: "services restart on every host, the control plane first"
        case .rollingUpgrade: "hosts are drained and upgraded one by one"
        case .reboot: "every host reboots, the control plane first"
        case .repave: "every host is repaved, the control plane first"
        }
    }
}
