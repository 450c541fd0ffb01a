import CorbelAPI

/// Compares the layers of two revisions.
struct LayerComparison {
    private typealias Change = PlanRecord.Change

    private let context: ImpactContext
    private let values: ValueDiff

    init(from old: ClusterRevision, to new: ClusterRevision) {
        context = ImpactContext(from: old, to: new)
        values = ValueDiff(changedSecrets: VariableDiff.changedSecrets(from: old, to: new))
    }

    func diff(from old: RevisionLayer?, to new: RevisionLayer) -> PlanRecord.Layer {
        guard let old else {
            let added = Change("layer", from: nil, to: new.packTitle ?? new.name, FixedRule.layerAdded)
            return PlanRecord.Layer(.added, new, from: nil, to: new.packTitle, [added])
        }
        let changes =
            packChanges(old, new) + valueChanges(old, new) + manifestChanges(old, new) + settingChanges(old, new)
        return PlanRecord.Layer(
            changes.isEmpty ? .unchanged : .changed, new, from: old.packTitle, to: new.packTitle, changes)
    }

    private func packChanges(_ old: RevisionLayer, _ new: RevisionLayer) -> [Change] {
        if old.pack != new.pack {
            return [Change("pack", from: old.packTitle, to: new.packTitle, context.ruleForPack(of: new.type))]
        }
        if old.packVersion != new.packVersion {
            let rule = context.ruleForVersion(of: new.type)
            return [Change("version", from: old.packVersion, to: new.packVersion, rule)]
        }
        return []
    }

    private func valueChanges(_ old: RevisionLayer, _ new: RevisionLayer) -> [Change] {
        let differences = values.differences(from: old.values, to: new.values)
        if differences.isEmpty, old.valuesText != new.valuesText {
            return [Change("values", from: nil, to: "the same values in another notation", FixedRule.valuesText)]
        }
        return differences.map { difference in
            let rule = context.rule(for: difference.path, in: new)
            return Change(difference.path.description, from: difference.from, to: difference.to, rule)
        }
    }

    /// Returns one change per object, with the differences by path in `from` and `to`.
    private func manifestChanges(_ old: RevisionLayer, _ new: RevisionLayer) -> [Change] {
        let before = Dictionary(old.manifests.map { ($0.key, $0.withoutSchemaDescriptions) }) { $1 }
        let after = Dictionary(new.manifests.map { ($0.key, $0.withoutSchemaDescriptions) }) { $1 }
        return Set(before.keys).union(after.keys).sorted().compactMap { key in
            let differences = values.differences(from: before[key]?.json, to: after[key]?.json)
            guard !differences.isEmpty else { return nil }
            func side(_ object: Unstructured?, _ value: KeyPath<ValueDifference, JSONValue?>) -> JSONValue? {
                guard object != nil else { return nil }
                let shown = differences.compactMap { difference in
                    difference[keyPath: value].map { (difference.path.description, $0) }
                }
                return .object(JSONObject(shown) { $1 })
            }
            let exists = before[key] != nil && after[key] != nil
            return Change(
                "manifests/\(key)", from: exists ? side(before[key], \.from) : before[key].map { _ in "present" },
                to: exists ? side(after[key], \.to) : after[key].map { _ in "present" }, FixedRule.manifest)
        }
    }

    private func settingChanges(_ old: RevisionLayer, _ new: RevisionLayer) -> [Change] {
        var changes: [Change] = []
        if old.readyToProceed != new.readyToProceed {
            changes.append(
                Change(
                    "readyToProceed", from: JSONValue(old.readyToProceed.map(\.name)),
                    to: JSONValue(new.readyToProceed.map(\.name)), FixedRule.readinessProbes))
        }
        if old.installPriority != new.installPriority {
            changes.append(
                Change(
                    "installPriority", from: JSONValue(old.installPriority), to: JSONValue(new.installPriority),
                    FixedRule.installPriority))
        }
        return changes
    }
}
