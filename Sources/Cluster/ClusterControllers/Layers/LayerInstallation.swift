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
    /// The manifests that expand claims.
    private var expansions: [Unstructured] = []

    init(_ cluster: Cluster, _ scope: ClusterScope, now: Timestamp) {
        self.cluster = cluster
        self.scope = scope
        self.now = now
    }

    consuming func outcome(of plan: LayerPlan) -> Outcome {
        for record in plan.earlier.records(except: (plan.layers + plan.removed).flatMap(\.inventory.entries.keys)) {
            decision.delete(record)
        }
        install(plan)
        // Rejected objects come last. A failed write ends the pass, and by then the earlier writes are recorded.
        for object in rejected.flatMap(\.objects) {
            if object.isReplaced { decision.remove(object.key) }
            apply(object, plan.earlier)
        }
        for (layer, recorded, objects) in rejected {
            var applied = recorded
            for object in objects { applied.entries[object.key] = object.applied(now: now) }
            write(applied, over: layer.map)
        }
        for claim in expansions { decision.apply(claim, fieldManager: VolumeResize.fieldManager, secrets: []) }
        return decision.outcome
    }

    private mutating func install(_ plan: LayerPlan) {
        for layer in plan.layers {
            let waits = layer.waits
            if layer.missingInput == nil { advance(layer, of: plan, isReady: waits.isEmpty) }
            decision.wait(waits)
            if let nodes = layer.awaitedNodes { decision.requeue(after: nodes.deadline - now) }
            for object in layer.objects { reportContested(object, of: layer) }
            guard layer.isSettled || waits.isEmpty else { return }
        }
        for layer in plan.removed where layer.isRetired { remove(layer) }
        if let layer = plan.nextToRemove { remove(layer) }
        decision.wait(plan.waits)
    }

    private mutating func advance(_ layer: LayerPlan.Layer, of plan: LayerPlan, isReady: Bool) {
        var recorded = layer.inventory
        for object in layer.objects where recorded.entries[object.key] == nil {
            recorded.entries[object.key] = .init(configuration: plan.configuration(of: object.key))
        }
        recorded.operation = layer.operation
        guard recorded == layer.inventory else { return write(recorded, over: layer.map) }
        for object in layer.objects { recorded.entries[object.key] = object.recorded }
        // Apply and record configuration before the pods that read it are created or replaced.
        let toApply = layer.toApply
        // A failed write ends the pass, so nothing is amended without its record. Drift is no earlier value.
        for object in toApply where object.origin == .amended && object.state == .changed {
            if let live = object.live { plan.earlier.save(live, &decision) }
        }
        let due = toApply.filter { $0.refusal == nil }
        let first = due.filter { $0.place <= .configuration }
        for object in first.isEmpty ? due : first {
            apply(object, plan.earlier)
            recorded.entries[object.key] = object.applied(now: now)
        }
        // The old object is deleted even if the new one is rejected, so its manifest must count as not applied.
        for object in toApply where object.isReplaced {
            recorded.entries[object.key]?.digest = LayerInventory.Entry.deleted
        }
        if layer.operation?.phase != .pre {
            prune(layer, &recorded)
            let hasDeleteHooks = layer.manifests.hooks.contains(where: \.isForDeletion)
            recorded.revisionOfDeleteHooks = hasDeleteHooks ? cluster.annotation(Annotation.revision) : nil
        }
        // Clear `settled` when the manifests change, so that reverted manifests have to become ready again.
        if layer.inventory.settled != layer.manifests.digest {
            recorded.settled = isReady && !layer.isEmpty ? layer.manifests.digest : nil
        }
        // Writes are made in order, so everything recorded here has been applied.
        if recorded != layer.inventory { write(recorded, over: layer.map) }
        for resize in layer.objects.filter({ $0.state == .inSync }).compactMap(\.resize) {
            expansions += resize.expansions
            if resize.hasExpandedClaims { decision.orphan(resize.statefulSet) }
        }
        let retried = toApply.filter { $0.refusal != nil }
        if !retried.isEmpty { rejected.append((layer, recorded, retried)) }
        runHooks(of: layer)
    }

    /// Takes the next step of the current phase's hooks. The operation must have been recorded.
    private mutating func runHooks(of layer: LayerPlan.Layer) {
        guard let run = layer.operation?.run, !layer.hooksAwaitObjects,
            layer.unlistedWait(among: layer.hooks.map(\.key)) == nil
        else { return }
        guard let (hook, state) = layer.nextHook else {
            for object in layer.hookLeftovers { decision.delete(object) }
            return
        }
        switch state {
        case .due:
            // The layer may have a regular object of the same name, now or later.
            var object = hook.object(for: run)
            let origin = layer.snapshot.object(appliedAs: hook.key).map { ObjectOrigin(of: $0, layer.earlier) }
            if origin ?? .created == .created { object.annotations[ObjectOrigin.annotation] = "true" }
            apply(object, of: hook.manifest)
        case .outdated(let live): decision.delete(live)
        case .running(let remaining?): decision.requeue(after: remaining)
        case .running, .failed, .finished: break
        }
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
        guard layer.pruningBlocker == nil else { return }
        let outstanding = layer.objects.filter { $0.isDue || $0.state == .unknown }
        let rejected = Set(outstanding.filter { $0.refusal != nil }.map(\.key.kind))
        for object in layer.toPrune {
            let mayBlock =
                switch LayerPlan.place(of: object.groupKind) {
                case .workload: false
                case .gate: !rejected.isEmpty && LayerPlan.webhooks.contains(object.groupKind)
                default: rejected.contains(object.groupKind)
                }
            if outstanding.isEmpty || mayBlock { withdraw(object, layer.earlier) }
        }
        inventory.retain(layer.objects.map(\.key) + layer.former.map(\.key))
    }

    private mutating func remove(_ layer: LayerPlan.Layer) {
        guard layer.missingInput == nil, layer.pruningBlocker == nil, let map = layer.map else { return }
        var recorded = layer.inventory
        recorded.settled = nil
        recorded.operation = layer.operation
        recorded.retain(layer.former.map(\.key))
        if layer.operation?.phase == .done {
            if layer.leftBehind.isEmpty { return decision.delete(map) }
            recorded.revisionOfDeleteHooks = nil
        }
        if recorded != layer.inventory { write(recorded, over: map) }
        for object in layer.nextToDelete { withdraw(object, layer.earlier) }
        if recorded.operation == layer.inventory.operation { runHooks(of: layer) }
    }

    private mutating func withdraw(_ live: Unstructured, _ earlier: EarlierValues) {
        guard ObjectOrigin(of: live, earlier) == .amended else { return decision.delete(live) }
        decision.update(earlier.restored(live), from: live)
    }

    private mutating func apply(_ object: LayerObject, _ earlier: EarlierValues) {
        guard let live = object.live else { return apply(object.manifest, of: object.source) }
        decision.apply(
            earlier.completing(object.manifest, over: live), fieldManager: LayerReconciler.fieldManager,
            secrets: object.source.secrets + earlier.secrets(of: live))
    }

    private mutating func apply(_ manifest: Unstructured, of source: LayerManifest) {
        decision.apply(manifest, fieldManager: LayerReconciler.fieldManager, secrets: source.secrets)
    }

    private mutating func write(_ inventory: LayerInventory, over present: ConfigMap?) {
        let map = inventory.configMap(over: present, scope: scope)
        if let present { decision.update(map, from: present) } else { decision.create(map) }
    }
}
