import APIMachinery
import ControlLoop
import CorbelAPI

/// A model of the DaemonSet controller, for rehearsals. A surge counts as one unavailable pod.
extension SimulatedWorld {
    mutating func step(daemonSet set: Unstructured, at site: Int) {
        let nodes = nodeNames(of: set, at: site)
        let own = pods(of: set, at: site)
        let template = Self.hash(ofTemplate: set)
        for node in nodes where !own.contains(where: { $0.nodeName == node }) {
            create("\(set.name)-on-\(node)", template, of: set, on: node, at: site)
        }
        let active = own.filter { !$0.isDeleting && nodes.contains($0.nodeName ?? "") }
        let outdated = active.filter { $0.label(Self.templateLabel) != template }
        let ready = active.count(where: \.isReady)
        let misplaced = own.filter { !$0.isDeleting && !nodes.contains($0.nodeName ?? "") }
        for pod in misplaced + Self.replaced(outdated, of: set, nodes: nodes.count, ready: ready) {
            sites[site].apiServer.delete(pod.key, now: now)
        }
        var reported = set
        reported.observedGeneration = set.generation
        let counts = [
            "desiredNumberScheduled": nodes.count, "updatedNumberScheduled": active.count - outdated.count,
            "numberReady": ready,
        ]
        for (field, count) in counts { reported.json["status", field] = JSONValue(count) }
        if reported != set { sites[site].apiServer.put(reported, now: now) }
    }

    /// Returns the nodes that should have a pod. Of a DaemonSet that a site reports, only they are known.
    private func nodeNames(of set: Unstructured, at site: Int) -> [String] {
        let nodes = sites[site].apiServer.snapshot.list(Node.self)
        if let names = set.spec["nodeNames"]?.stringList { return nodes.map(\.name).filter { names.contains($0) } }
        return DaemonSet(set).nodes(among: nodes, knownLabels: Set(nodes.flatMap { $0.labels.keys })).map(\.name)
    }

    /// Returns the outdated pods to delete now: those that are not ready, and as many others as may be unavailable.
    private static func replaced(_ outdated: [Pod], of set: Unstructured, nodes: Int, ready: Int) -> [Pod] {
        guard set.spec["updateStrategy", "type"]?.stringValue != "OnDelete" else { return [] }
        let limit = IntOrPercent(set.spec["updateStrategy", "rollingUpdate", "maxUnavailable"]) ?? .count(1)
        let allowed = max(1, limit.value(of: nodes, rounding: .up)) - (nodes - ready)
        return outdated.filter { !$0.isReady } + outdated.filter(\.isReady).prefix(max(0, allowed))
    }
}
