import ControlLoop
import CorbelAPI

/// The writes for all layers in one reconcile pass.
struct LayerInstallation {
    private let cluster: Cluster
    private let scope: ClusterScope
    private let now: Timestamp
    private var decision = Decision()
    /// The objects that the API server rejected last time, by layer, with the inventory that this pass has built.
    private var rejected: [(layer: LayerPlan.Layer, recorded: LayerInventory, objects: [LayerObject])] = []

    init(_ cluster: Cluster, _ scope: ClusterScope, now: Timestamp) {
        self.cluster = cluster
        self.scope = scope
        self.now = now
    }

    consuming func outcome(of plan: LayerPlan) -> Outcome {
        install(plan)
        // Rejected objects come last. A failed write ends the pass, and by then the earlier writes are recorded.
        for object in rejected.flatMap(\.objects) {
            if object.isReplaced { decision.remove(object.key) }
            apply(object)
        }
        // Objects of unwatched kinds cause no events, so the write of the inventory triggers the next reconcile.
        for (layer, recorded, objects) in rejected {
            var applied = recorded
            for object in objects { applied.entries[object.key] = object.applied(now: now) }
            write(applied, over: layer.map)
        }
        return decision.outcome
    }

    private mutating func install(_ plan: LayerPlan) {
        for layer in plan.layers {
            let waits = LayerPlan.waits(of: layer)
            advance(layer, of: plan, isReady: waits.isEmpty)
            decision.wait(waits)
            for object in layer.objects { reportContested(object, of: layer) }
            guard layer.isSettled || waits.isEmpty else { return }
        }
        // Remove layers in reverse order of installation: a layer may depend on those below it.
        if let layer = plan.removed.first { remove(layer) }
        decision.wait(plan.waits)
    }

    private mutating func advance(_ layer: LayerPlan.Layer, of plan: LayerPlan, isReady: Bool) {
        guard layer.manifests.missingSecrets.isEmpty else { return }
        var extended = layer.inventory
        for object in layer.objects where extended.entries[object.key] == nil {
            extended.entries[object.key] = .init(configuration: plan.configuration(of: object.key))
        }
        guard extended == layer.inventory else { return write(extended, over: layer.map) }
        var recorded = extended
        for object in layer.objects { recorded.entries[object.key] = object.recorded }
        // Apply and record configuration before the pods that read it are created or replaced.
        let due = layer.toApply.filter { $0.refusal == nil }
        let first = due.filter { LayerPlan.place(of: $0.key.kind) <= .configuration }
        for object in first.isEmpty ? due : first {
            apply(object)
            recorded.entries[object.key] = object.applied(now: now)
        }
        // The old object is deleted even if the new one is rejected, so its manifest must count as not applied.
        for object in layer.toApply where object.isReplaced {
            recorded.entries[object.key]?.digest = LayerInventory.Entry.deleted
        }
        prune(layer, &recorded)
        // Clear `settled` when the manifests change, so that reverted manifests have to become ready again.
        if layer.inventory.settled != layer.digest {
            recorded.settled = isReady && !layer.objects.isEmpty ? layer.digest : nil
        }
        // Writes are made in order, so everything recorded here has been applied.
        if recorded != layer.inventory { write(recorded, over: layer.map) }
        let retried = layer.toApply.filter { $0.refusal != nil }
        if !retried.isEmpty { rejected.append((layer, recorded, retried)) }
    }

    private mutating func reportContested(_ object: LayerObject, of layer: LayerPlan.Layer) {
        guard case .contested(let backoff) = object.state else { return }
        let place = object.difference.map { " at \($0)" } ?? ""
        decision.wait(
            Wait(
                .driftCorrected,
                "\(object.key)\(place) is changed back each time the layer \(layer.name) is applied",
                on: object.key,
                unblockedBy:
                    "the other writer stops, or the layer sets the same value or none; until then the layer is applied "
                    + "less and less often"))
        decision.requeue(after: backoff)
    }

    /// Deletes the objects that the layer no longer contains, and drops deleted or moved objects from the inventory.
    ///
    /// Pruning waits until everything else is applied, because a workload may only have been renamed. The exception is
    /// an object that may cause a rejection: a webhook, or a non-workload of the same kind, such as a Service with the
    /// same port.
    private mutating func prune(_ layer: LayerPlan.Layer, _ inventory: inout LayerInventory) {
        let rejected = Set(layer.toApply.filter { $0.refusal != nil }.map(\.key.kind))
        for object in layer.toPrune {
            let mayBlock =
                switch LayerPlan.place(of: object.groupKind) {
                case .workload: false
                case .gate: !rejected.isEmpty && LayerPlan.webhooks.contains(object.groupKind)
                default: rejected.contains(object.groupKind)
                }
            if layer.toApply.isEmpty || mayBlock { decision.delete(object) }
        }
        let wanted = Set(layer.objects.map(\.key)).union(layer.former.map(\.key))
        inventory.entries = inventory.entries.filter { wanted.contains($0.key) }
    }

    private mutating func remove(_ layer: LayerPlan.Layer) {
        // The deletion of these objects is not observed. Mark them as unapplied first, in case the layer returns
        // meanwhile.
        var marked = layer.inventory
        for key in layer.unseen { marked.entries[key]?.digest = LayerInventory.Entry.deleted }
        marked.settled = nil
        guard marked == layer.inventory else { return write(marked, over: layer.map) }
        let next = layer.nextToDelete
        for object in next.objects { decision.delete(object) }
        for key in next.unseen { decision.remove(key) }
        guard next.objects.isEmpty, let map = layer.map else { return }
        // Later writes happen only after all of these are gone.
        if layer.toPrune.isEmpty, next.unseen.count == layer.unseen.count { return decision.delete(map) }
        var remaining = layer.inventory
        for key in next.unseen { remaining.entries[key] = nil }
        write(remaining, over: map)
    }

    private mutating func apply(_ object: LayerObject) {
        decision.apply(object.manifest, fieldManager: LayerReconciler.fieldManager)
    }

    private mutating func write(_ inventory: LayerInventory, over present: ConfigMap?) {
        let map = inventory.configMap(over: present, scope: scope, owner: cluster)
        if let present { decision.update(map, from: present) } else { decision.create(map) }
    }
}
