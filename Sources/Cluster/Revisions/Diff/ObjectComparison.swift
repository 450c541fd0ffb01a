import CorbelAPI

/// Compares the objects of a layer in two revisions, and tells what the site does with each.
struct ObjectComparison {
    private typealias Change = PlanRecord.Change

    let oldRevision: ClusterRevision
    let newRevision: ClusterRevision
    let values: ValueDiff

    /// Returns one change per object, with the whole object in `from` and `to`, and then the hooks that run.
    func changes(from old: RevisionLayer, to new: RevisionLayer) -> [PlanRecord.Change] {
        // Most layers are unchanged, and comparing them as a whole is much faster than object by object.
        guard old.manifests != new.manifests else { return [] }
        let (before, after) = (Self.regularObjects(of: old), Self.regularObjects(of: new))
        let dropped = droppedChanges(before.filter { after[$0.key] == nil }.map(\.value), from: old)
        let applied = after.keys.sorted().compactMap { key in after[key].flatMap { change(from: before[key], to: $0) } }
        return (applied + dropped).sorted { $0.path < $1.path } + Self.hooks(of: new, at: "upgrade", after: old)
    }

    /// Returns the objects of a new layer, and the hooks that run.
    func changes(adding layer: RevisionLayer) -> [PlanRecord.Change] {
        let applied = Self.regularObjects(of: layer).values.compactMap { change(from: nil, to: $0) }
        return applied.sorted { $0.path < $1.path } + Self.hooks(of: layer, at: "install")
    }

    /// Returns the number of objects of each kind in a layer of a new cluster, and the hooks that run.
    static func changes(creating layer: RevisionLayer) -> [PlanRecord.Change] {
        let counts = Dictionary(grouping: regularObjects(of: layer).keys, by: \.kind).map { kind, keys in
            Change("manifests/\(kind)", from: nil, to: JSONValue(keys.count), FixedRule.manifest)
        }
        return counts.sorted { $0.path < $1.path } + hooks(of: layer, at: "install")
    }

    /// Returns what becomes of the objects of a removed layer, and the hooks that run.
    func changes(removing layer: RevisionLayer) -> [PlanRecord.Change] {
        let dropped = droppedChanges(Array(Self.regularObjects(of: layer).values), from: layer)
        return dropped.sorted { $0.path < $1.path } + Self.hooks(of: layer, at: "delete", after: layer)
    }

    /// Returns the hooks that run before and after `install`, `upgrade` or `delete`. Those that the layer `old` has
    /// too are shown only as far as they differ.
    private static func hooks(
        of layer: RevisionLayer, at operation: String, after old: RevisionLayer? = nil
    ) -> [PlanRecord.Change] {
        let known = (old?.manifests ?? []).filter { !$0.hookEvents.isEmpty }
        return layer.manifests.compactMap { object -> Change? in
            let events = ["pre-\(operation)", "post-\(operation)"].filter { object.hookEvents.contains($0) }
            guard !events.isEmpty else { return nil }
            let (path, rule) = ("hooks/\(object.key)", FixedRule.hook(at: events))
            if known.contains(object) { return Change(path, from: "unchanged", to: "runs", rule) }
            return Change(path, from: known.first { $0.key == object.key }?.json, to: object.json, rule)
        }
    }

    private static func regularObjects(of layer: RevisionLayer) -> [ObjectKey: Unstructured] {
        Dictionary(layer.manifests.filter(\.hookEvents.isEmpty).map { ($0.key, $0) }) { $1 }
    }

    private func change(from old: Unstructured?, to new: Unstructured) -> Change? {
        let path = "manifests/\(new.key)"
        let after = new.withoutSchemaDescriptions.json
        guard let old else { return Change(path, from: nil, to: after, FixedRule.manifest) }
        guard old != new else { return nil }
        let before = old.withoutSchemaDescriptions.json
        let differences = values.differences(from: before, to: after)
        guard !differences.isEmpty else { return nil }
        var change = Change(path, from: before, to: after, Self.rule(from: old, to: new))
        // Otherwise both sides of a secret value would look the same.
        for place in differences.map(\.path) where change.to?[at: place] == change.from?[at: place] {
            guard change.to?[at: place] == .string(RevisionDiff.mask) else { continue }
            change.to?[at: place] = .string(RevisionDiff.changedMask)
        }
        return change
    }

    private static func rule(from old: Unstructured, to new: Unstructured) -> ImpactRule {
        if new.keepingVolumeSizes(of: old) != new { return FixedRule.volumeSize }
        if new.groupKind.group == APIGroup.apps, old.spec["template"] != new.spec["template"] {
            return FixedRule.podTemplate
        }
        let changesData = PodConfiguration.dataHash(of: old) != PodConfiguration.dataHash(of: new)
        return changesData ? FixedRule.configuration : FixedRule.manifest
    }

    /// Returns what becomes of objects that a layer no longer has.
    private func droppedChanges(_ dropped: [Unstructured], from layer: RevisionLayer) -> [Change] {
        guard !dropped.isEmpty else { return [] }
        let remaining = newRevision.layers.flatMap(\.manifests).filter(\.hookEvents.isEmpty)
        let (keys, namespaces) = (Set(remaining.map(\.key)), Set(remaining.map(\.namespace)))
        let kept = oldRevision.layers.flatMap(\.manifests).filter {
            ($0.isKept || $0.holdsVolumes || !$0.claimTemplates.isEmpty) && !keys.contains($0.key)
        }
        let isRemoved = !newRevision.layers.contains { $0.name == layer.name }
        return dropped.map { object in
            let isNeeded =
                keys.contains(object.key) || object.hasKind(Namespace.groupKind) && namespaces.contains(object.name)
            let (outcome, rule): (String?, ImpactRule) =
                if isNeeded || object.isEssential(in: newRevision.namespace) {
                    ("still in use", FixedRule.objectInUse)
                } else if object.holdsVolumes {
                    ("left behind", FixedRule.volumeKept)
                } else if object.isLeftBehind(isLayerRemoved: isRemoved, beside: kept) {
                    ("left behind", object.isKept ? FixedRule.objectKept : FixedRule.holderKept)
                } else if object.looksLikeAmendment {
                    ("restored", FixedRule.objectAmended)
                } else {
                    (nil, FixedRule.objectDeleted)
                }
            let path = "manifests/\(object.key)"
            if let outcome { return Change(path, from: "in the layer", to: outcome, rule) }
            return Change(path, from: object.withoutSchemaDescriptions.json, to: nil, rule)
        }
    }
}
