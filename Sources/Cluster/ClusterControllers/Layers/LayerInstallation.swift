import ControlLoop
import CorbelAPI

/// The writes for all layers in one reconcile pass.
struct LayerInstallation {
    private let cluster: Cluster
    private let scope: ClusterScope
    private let now: Timestamp
    private var decision = Decision()
    /// The objects that the server refused last time, by layer, with the layer's inventory so far.
    private var refused: [(layer: LayerPlan.Layer, noted: LayerInventory, objects: [LayerObject])] = []

    init(_ cluster: Cluster, _ scope: ClusterScope, now: Timestamp) {
        self.cluster = cluster
        self.scope = scope
        self.now = now
    }

    consuming func outcome(of plan: LayerPlan) -> Outcome {
        install(plan)
        // Refused objects come last: everything that rests on earlier writes is recorded by then, so another refusal
        // blocks nothing.
        for object in refused.flatMap(\.objects) {
            if object.isReplaced { decision.remove(object.key) }
            apply(object)
        }
        // Objects of unwatched kinds cause no events: it is this write that triggers the next reconcile.
        for (layer, noted, objects) in refused {
            var applied = noted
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
            for object in layer.objects { rest(object, of: layer) }
            guard layer.isSettled || waits.isEmpty else { return }
        }
        // The last installed layer goes first: it may need what the layers below it run.
        if let layer = plan.removed.first { remove(layer) }
        decision.wait(plan.waits)
    }

    private mutating func advance(_ layer: LayerPlan.Layer, of plan: LayerPlan, isReady: Bool) {
        guard layer.manifests.missingSecrets.isEmpty else { return }
        var named = layer.inventory
        for object in layer.objects where named.entries[object.key] == nil {
            named.entries[object.key] = .init(configuration: plan.configuration(of: object.key))
        }
        guard named == layer.inventory else { return write(named, over: layer.map) }
        var noted = named
        for object in layer.objects { noted.entries[object.key] = object.noted }
        // Apply and record configuration before the pods that read it are created or replaced.
        let due = layer.toApply.filter { $0.refusal == nil }
        let first = due.filter { LayerPlan.place(of: $0.key.kind) <= .configuration }
        for object in first.isEmpty ? due : first {
            apply(object)
            noted.entries[object.key] = object.applied(now: now)
        }
        // If the new object is refused as well, the old one is gone, so its manifest must count as not applied.
        for object in layer.toApply where object.isReplaced {
            noted.entries[object.key]?.digest = LayerInventory.Entry.deleted
        }
        forget(layer, &noted)
        // Once other manifests are applied, earlier ones have to become ready again if they return.
        if layer.inventory.settled != layer.digest {
            noted.settled = isReady && !layer.objects.isEmpty ? layer.digest : nil
        }
        // Writes are made in order, so everything recorded here has been applied.
        if noted != layer.inventory { write(noted, over: layer.map) }
        let again = layer.toApply.filter { $0.refusal != nil }
        if !again.isEmpty { refused.append((layer, noted, again)) }
    }

    private mutating func rest(_ object: LayerObject, of layer: LayerPlan.Layer) {
        guard case .contested(let rest) = object.state else { return }
        let place = object.difference.map { " at \($0)" } ?? ""
        decision.wait(
            Wait(
                "ChangedBack",
                "\(object.key)\(place) is changed back each time the layer \(layer.name) is applied",
                on: object.key,
                unblockedBy:
                    "the other writer stops, or the layer sets the same value or none; until then the layer is applied "
                    + "less and less often"))
        decision.requeue(after: rest)
    }

    /// Deletes objects that are no longer needed, once everything else is applied: a workload may have got another
    /// name. If the server refuses an object, a webhook may be in its way, or an object of the same kind, such as a
    /// Service with the same port. Workloads stay even then. Objects that are gone or have moved to another layer leave
    /// the inventory.
    private mutating func forget(_ layer: LayerPlan.Layer, _ inventory: inout LayerInventory) {
        let refused = Set(layer.toApply.filter { $0.refusal != nil }.map(\.key.kind))
        for object in layer.toPrune {
            let isInTheWay =
                switch LayerPlan.place(of: object.groupKind) {
                case .workload: false
                case .gate: !refused.isEmpty && LayerPlan.webhooks.contains(object.groupKind)
                default: refused.contains(object.groupKind)
                }
            if layer.toApply.isEmpty || isInTheWay { decision.delete(object) }
        }
        let wanted = Set(layer.objects.map(\.key)).union(layer.former.map(\.key))
        inventory.entries = inventory.entries.filter { wanted.contains($0.key) }
    }

    private mutating func remove(_ layer: LayerPlan.Layer) {
        // The deletion of these objects is not observed. Mark them as unapplied first, in case the layer returns
        // meanwhile.
        var leaving = layer.inventory
        for key in layer.unseen { leaving.entries[key]?.digest = LayerInventory.Entry.deleted }
        leaving.settled = nil
        guard leaving == layer.inventory else { return write(leaving, over: layer.map) }
        let next = layer.nextToDelete
        for object in next.objects { decision.delete(object) }
        for key in next.unseen { decision.remove(key) }
        guard next.objects.isEmpty, let map = layer.map else { return }
        // Later writes happen only after all of these are gone.
        if layer.toPrune.isEmpty, next.unseen.count == layer.unseen.count { return decision.delete(map) }
        var rest = layer.inventory
        for key in next.unseen { rest.entries[key] = nil }
        write(rest, over: map)
    }

    private mutating func apply(_ object: LayerObject) {
        decision.apply(object.manifest, fieldManager: LayerReconciler.fieldManager)
    }

    private mutating func write(_ inventory: LayerInventory, over present: ConfigMap?) {
        let map = inventory.configMap(over: present, scope: scope, owner: cluster)
        if let present { decision.update(map, from: present) } else { decision.create(map) }
    }
}
