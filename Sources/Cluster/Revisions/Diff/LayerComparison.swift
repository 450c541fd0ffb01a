import CorbelAPI

/// Compares the layers of two revisions.
struct LayerComparison {
    private typealias Change = PlanRecord.Change

    private let context: ImpactContext
    private let values: ValueDiff
    private let objects: ObjectComparison
    private let imageDigests: (old: [String: String], new: [String: String])

    init(from old: ClusterRevision, to new: ClusterRevision) {
        context = ImpactContext(from: old, to: new)
        imageDigests = (old.imageDigests ?? [:], new.imageDigests ?? [:])
        values = ValueDiff(changedSecrets: VariableDiff.changedSecrets(from: old, to: new))
        objects = ObjectComparison(oldRevision: old, newRevision: new, values: values)
    }

    func diff(removing layer: RevisionLayer) -> PlanRecord.Layer {
        let removed = Change("layer", from: layer.packTitle ?? layer.name, to: nil, FixedRule.layerRemoved)
        let changes = [removed] + objects.changes(removing: layer)
        return PlanRecord.Layer(.removed, layer, from: layer.packTitle, to: nil, changes)
    }

    func diff(from old: RevisionLayer?, to new: RevisionLayer) -> PlanRecord.Layer {
        guard let old else {
            let added = Change("layer", from: nil, to: new.packTitle ?? new.name, FixedRule.layerAdded)
            let changes = [added] + objects.changes(adding: new)
            return PlanRecord.Layer(.added, new, from: nil, to: new.packTitle, changes)
        }
        let changes = packChanges(old, new) + contentChanges(old, new) + settingChanges(old, new)
        return PlanRecord.Layer(
            changes.isEmpty ? .unchanged : .changed, new, from: old.packTitle, to: new.packTitle, changes)
    }

    private func packChanges(_ old: RevisionLayer, _ new: RevisionLayer) -> [Change] {
        if old.pack != new.pack {
            return [Change("pack", from: old.packTitle, to: new.packTitle, context.ruleForPack(of: new.type))]
        }
        if old.packVersion != new.packVersion {
            // Another build of the same Kubernetes has only the effect of its image.
            let isRebuild =
                new.type == .k8s && old.packVersion?.withoutBuildNumber == new.packVersion?.withoutBuildNumber
            let rule = isRebuild ? FixedRule.packVersion : context.ruleForVersion(of: new.type)
            return [Change("version", from: old.packVersion, to: new.packVersion, rule)]
        }
        return []
    }

    /// Returns the changes of values and objects. If they are in a blob, only its digest can be compared.
    private func contentChanges(_ old: RevisionLayer, _ new: RevisionLayer) -> [Change] {
        guard old.content != nil || new.content != nil else {
            return valueChanges(old, new) + objects.changes(from: old, to: new)
        }
        let (before, after) = (old.detachingContent.layer.content?.digest, new.detachingContent.layer.content?.digest)
        let blob = before == after ? [] : [Change("content", from: before, to: after, FixedRule.manifest)]
        return (new.type == .os || new.type == .k8s ? valueChanges(old, new) : []) + blob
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

    private func settingChanges(_ old: RevisionLayer, _ new: RevisionLayer) -> [Change] {
        let moved = new.images.filter { old.images.contains($0) && imageDigests.old[$0] != imageDigests.new[$0] }
        var changes = moved.map {
            Change("image \($0)", from: imageDigests.old[$0], to: imageDigests.new[$0], FixedRule.imageDigest)
        }
        if old.readyToProceed != new.readyToProceed {
            changes.append(
                Change(
                    "readyToProceed", from: JSONValue(old.readyToProceed.map(\.name)),
                    to: JSONValue(new.readyToProceed.map(\.name)), FixedRule.readinessProbes))
        }
        let before: JSONValue = ["volumeSnapshots": .array(old.volumeSnapshots.map(\.json))]
        let after: JSONValue = ["volumeSnapshots": .array(new.volumeSnapshots.map(\.json))]
        for difference in values.differences(from: before, to: after) {
            let path = difference.path.description
            changes.append(Change(path, from: difference.from, to: difference.to, FixedRule.volumeSnapshots))
        }
        if old.resources != new.resources {
            changes.append(Change("resources", from: old.resources?.json, to: new.resources?.json, FixedRule.resources))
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
