import CorbelAPI

/// Describes the steps of an update that a revert cannot undo.
enum IrreversibleSteps {
    static func sentences(of diff: RevisionDiff, from old: ClusterRevision?, to new: ClusterRevision) -> [String] {
        let removed = Set(diff.layers.filter { $0.change == .removed }.map { $0.name })
        let renamed = (old.map { prunedLayers(from: $0, to: new) } ?? []).filter { !removed.contains($0) }
        return diff.layers.compactMap(sentence) + renamed.map(removal) + agentMode(diff, isNew: old == nil, to: new)
            + retention(from: old, to: new)
    }

    private static func retention(from old: ClusterRevision?, to new: ClusterRevision) -> [String] {
        let keep = new.settings.backup.keep
        guard let old, keep < old.settings.backup.keep else { return [] }
        return ["The cluster keeps only its newest \(keep) scheduled snapshots; older ones are deleted."]
    }

    private static func agentMode(_ diff: RevisionDiff, isNew: Bool, to new: ClusterRevision) -> [String] {
        guard new.isAgentMode else { return [] }
        var sentences: [String] = []
        let changesStages = (diff.changes + diff.settings).contains {
            $0.ruleID.hasPrefix("os:stages") || $0.ruleID.hasPrefix("user-data:")
        }
        let hasStages = new.distinctPools().contains { new.forPool($0).osValues["stages"] != nil }
        if isNew ? hasStages : changesStages {
            sentences.append(
                "In agent mode, stages change the machine's own system: a rollback returns to the previous stages, "
                    + "but does not undo what the new ones have done, not even in /etc.")
        }
        if diff.hostImpact == .reboot {
            sentences.append(
                "In agent mode, a host has no second slot: one that does not start after its reboot needs a repair "
                    + "at the site.")
        }
        return sentences
    }

    /// Returns the layer names that disappear together with some of their objects. The diff matches layers by type or
    /// pack, but the site prunes by name, so a renamed layer can lose objects too.
    private static func prunedLayers(from old: ClusterRevision, to new: ClusterRevision) -> [String] {
        let layers = new.layers
        let names = Set(layers.map(\.name))
        let kept = Set(layers.flatMap(\.manifests).map(\.key))
        return old.layers.filter { layer in
            !names.contains(layer.name) && (layer.content != nil || layer.manifests.contains { !kept.contains($0.key) })
        }.map(\.name)
    }

    private static func sentence(for layer: PlanRecord.Layer) -> String? {
        switch (layer.type, layer.change) {
        case (.k8s, .changed): minorUpgrade(of: layer)
        case (.csi, .changed): storageUpgrade(of: layer)
        case (_, .removed): removal(of: layer.name)
        default: nil
        }
    }

    private static func removal(of layer: String) -> String {
        "Layer \(layer) is removed: its objects are pruned, together with everything they own, unless the plan "
            + "lists them as left behind; a revert applies them again, without that data."
    }

    private static func minorUpgrade(of layer: PlanRecord.Layer) -> String? {
        guard let change = layer.changes.first(where: { $0.path == "version" }),
            let from = change.from?.stringValue.flatMap({ SemanticVersion($0) }),
            let to = change.to?.stringValue.flatMap({ SemanticVersion($0) }),
            (from.major, from.minor) != (to.major, to.minor)
        else { return nil }
        return "Kubernetes \(from) to \(to) changes the minor version: a host that fails rolls back, but once the "
            + "control plane runs it, the only way back is the etcd snapshot that is taken first. Restoring it "
            + "with `corbel cluster restore` loses all changes since."
    }

    private static func storageUpgrade(of layer: PlanRecord.Layer) -> String? {
        guard let change = layer.changes.first(where: { $0.path == "version" }) else { return nil }
        return "Storage \(layer.from ?? "") to \(change.to?.stringValue ?? "") may migrate its data to a newer format, "
            + "which a revert does not undo."
    }
}
