import CorbelAPI

extension UpdatePlan {
    /// The human-readable plan, as `corbel plan` prints it: lines without colours, each ending with a line break.
    public var text: String {
        let sections =
            [header, layerLines, settingLines, variableLines, hostLines, list("Warnings", warnings.map(\.message))]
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
            return ["\(title): \(layer.impact.rawValue)"] + changeLines(layer)
        }
    }

    /// The objects that come or go with their layer have one line each, without a rule.
    private func changeLines(_ layer: PlanRecord.Layer) -> [String] {
        guard layer.change != .changed else { return layer.changes.flatMap(lines) }
        let (rules, limit) = ([FixedRule.manifest.id, FixedRule.objectDeleted.id], 200)
        let isListed = { (change: PlanRecord.Change) in
            change.path.hasPrefix("manifests/") && rules.contains(change.ruleID) && change.from?.objectValue == nil
        }
        let objects = layer.changes.filter(isListed).map { change -> String in
            let count = change.to?.intValue.map { ": \($0)" } ?? ""
            return "    \(change.to == nil ? "-" : "+") \(change.path.dropFirst("manifests/".count))\(count)"
        }
        let more = objects.count > limit ? ["    and \(objects.count - limit) more objects"] : []
        return layer.changes.filter { !isListed($0) }.flatMap(lines) + Array(objects.prefix(limit)) + more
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

    /// An object has a line for each of its first fields that change.
    private func differenceLines(_ change: PlanRecord.Change) -> [String] {
        guard change.path.hasPrefix("manifests/"), let from = change.from?.objectValue, let to = change.to?.objectValue
        else { return ["    \(change.path): \(display(change.from)) -> \(display(change.to))"] }
        let (paths, limit) = (Set(from.keys + to.keys).sorted(), 10)
        let more = paths.count > limit ? ["        and \(paths.count - limit) more fields"] : []
        return ["    \(change.path):"]
            + paths.prefix(limit).map { "        \($0): \(display(from[$0])) -> \(display(to[$0]))" } + more
    }

    private var settingLines: [String] {
        diff.settings.isEmpty ? [] : ["Settings:"] + diff.settings.flatMap(lines)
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
        case .workloadRollout: "objects change, and pods restart if their template or configuration does"
        case .serviceRestart: "services restart on every host, the control plane first"
        case .rollingUpgrade: "hosts are drained and upgraded one by one"
        case .reboot: "every host reboots, the control plane first"
        case .repave: "every host is repaved, the control plane first"
        }
    }
}
