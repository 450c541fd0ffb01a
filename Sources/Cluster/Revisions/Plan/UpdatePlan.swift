public import CorbelAPI

/// What an update will do to each layer and each host, before it does anything.
public struct UpdatePlan: Sendable, Hashable {
    /// A host and the highest impact of the update on it.
    public struct HostImpact: Sendable, Hashable {
        public var host: RolloutHost
        /// The revision that the host runs as far as the plan knows; `nil` for a cluster that does not exist yet.
        public var from: String?
        public var impact: Impact
    }

    public var clusterName: String
    /// The name of the running revision; `nil` for a cluster that does not exist yet.
    public var fromRevision: String?
    public var toRevision: String
    public var diff: RevisionDiff
    /// All hosts, in the order of the rollout.
    public var hosts: [HostImpact]
    public var warnings: [ProfileWarning]
    /// What cannot be undone, and what a revert would lose, one sentence each.
    public var irreversible: [String]
    /// The downtime that the approval has to name; `nil` unless the only control-plane host is interrupted.
    public var downtime: String?

    /// - Parameters:
    ///   - old: The revision that the cluster runs; `nil` for a cluster that does not exist yet.
    ///   - pools: The names of the cluster's pools, in order.
    public init(
        from old: ClusterRevision?, to new: ClusterRevision, hosts: [RolloutHost], pools: [String],
        warnings: [ProfileWarning] = []
    ) {
        self.init(from: UpdateOrigins(old), to: new, hosts: hosts, pools: pools, warnings: warnings)
    }

    /// - Parameters:
    ///   - origins: The revision that each host runs.
    ///   - pools: The names of the cluster's pools, in order.
    public init(
        from origins: UpdateOrigins, to new: ClusterRevision, hosts: [RolloutHost], pools: [String],
        warnings: [ProfileWarning] = []
    ) {
        clusterName = new.clusterName
        fromRevision = origins.start?.name
        toRevision = new.name
        var diffs: [String: RevisionDiff] = [:]
        var whole = RevisionDiff(from: origins.start, to: new)
        var irreversible = IrreversibleSteps.sentences(of: whole, from: origins.start, to: new)
        diffs[origins.start?.name ?? ""] = whole
        self.hosts = rolloutOrder(hosts, pools: pools).map { host in
            let origin = origins.revision(of: host.name)
            let diff = diffs[origin?.name ?? ""] ?? RevisionDiff(from: origin, to: new)
            if diffs.updateValue(diff, forKey: origin?.name ?? "") == nil {
                whole.add(diff)
                let more = IrreversibleSteps.sentences(of: diff, from: origin, to: new)
                for sentence in more where !irreversible.contains(sentence) { irreversible.append(sentence) }
            }
            return HostImpact(host: host, from: origin?.name, impact: diff.hostImpact)
        }
        diff = whole
        self.warnings = warnings
        self.irreversible = irreversible
        downtime = origins.start == nil ? nil : Self.downtime(hosts: hosts, impact: diff.hostImpact)
    }

    /// The highest impact of all changes.
    public var impact: Impact { diff.changes.map(\.impact).max() ?? .noOp }

    /// Whether there is anything to do or to record.
    public var hasChanges: Bool { !diff.isEmpty }

    /// Returns the names of the hosts that a change touches, in the order of the rollout; empty if the change applies
    /// to the cluster as a whole.
    public func hosts(touchedBy change: RevisionChange) -> [String] {
        change.impact.touchesHosts ? hosts.filter { $0.impact.touchesHosts }.map(\.host.name) : []
    }

    private static func downtime(hosts: [RolloutHost], impact: Impact) -> String? {
        let controlPlane = hosts.filter { $0.role == .controlPlane }
        guard controlPlane.count == 1, let host = controlPlane.first, impact.interruptsHosts else { return nil }
        return
            "\(host.name) is the only control-plane host: the API server is down during "
            + "its \(impact.rawValue)"
            + (hosts.count == 1 ? ", and so are all workloads" : "")
    }
}

/// Steps after which a rollback loses something. The plan lists them before the approval.
enum IrreversibleSteps {
    static func sentences(of diff: RevisionDiff, from old: ClusterRevision?, to new: ClusterRevision) -> [String] {
        let removed = Set(diff.layers.filter { $0.kind == .removed }.map(\.layer))
        let renamed = old.map { lost(from: $0, to: new) } ?? []
        return sentences(of: diff) + renamed.filter { !removed.contains($0) }.map(removal)
    }

    /// Returns the names of removed layers with objects that no layer contains any more. The diff matches layers by
    /// type or pack, the site by name.
    private static func lost(from old: ClusterRevision, to new: ClusterRevision) -> [String] {
        let layers = new.layers
        let names = Set(layers.map(\.name))
        let kept = Set(layers.flatMap(\.manifests).map(\.key))
        return old.layers.filter { layer in
            !names.contains(layer.name) && layer.manifests.contains { !kept.contains($0.key) }
        }.map(\.name)
    }

    private static func removal(of layer: String) -> String {
        "Layer \(layer) is removed: its objects are pruned, together with everything they own; a revert "
            + "applies them again, without that data."
    }

    private static func sentences(of diff: RevisionDiff) -> [String] {
        diff.layers.compactMap { layer in
            switch (layer.type, layer.kind) {
            case (.k8s, .changed): kubernetes(layer)
            case (.csi, .changed): storage(layer)
            case (_, .removed):
                removal(of: layer.layer)
            default: nil
            }
        }
    }

    private static func kubernetes(_ layer: LayerDiff) -> String? {
        guard let change = layer.changes.first(where: { $0.path == "version" }),
            let from = change.from?.stringValue.flatMap({ SemanticVersion($0) }),
            let to = change.to?.stringValue.flatMap({ SemanticVersion($0) }),
            (from.major, from.minor) != (to.major, to.minor)
        else { return nil }
        return
            "Kubernetes \(from) to \(to) changes the minor version, which cannot be undone: once a host "
            + "runs it, the cluster can only move forward. An etcd snapshot is taken first, but never restored "
            + "automatically."
    }

    private static func storage(_ layer: LayerDiff) -> String? {
        guard let change = layer.changes.first(where: { $0.path == "version" }) else { return nil }
        return
            "Storage \(layer.from ?? "") to \(change.to?.stringValue ?? "") may migrate its data to a "
            + "newer format, which a revert "
            + "does not undo."
    }
}
