import ControlLoop
import CorbelAPI
import Digests
import Revisions

/// The outstanding work of each layer of a revision, in the order of installation.
struct LayerPlan {
    struct Layer {
        let name: String
        let manifests: LayerManifests
        /// The objects of the manifests, with their state in the cluster.
        let objects: [LayerObject]
        let inventory: LayerInventory
        let map: ConfigMap?
        let snapshot: Snapshot
        /// Live objects that the layer has applied and no longer contains, except those that the cluster needs itself.
        /// An object that has moved to another layer is included until that layer has applied it.
        let former: [Unstructured]
        /// The former objects to delete, in the order of deletion.
        let toPrune: [Unstructured]
        /// The former objects that stay because their deletion would cascade.
        let leftBehind: [Unstructured]
        /// The objects of unwatched kinds that a removed layer has applied.
        let unseen: [ObjectKey]

        /// - Parameters:
        ///   - manifests: The layer's manifests, or `nil` if the revision no longer has the layer.
        ///   - revision: The manifests of all layers of the revision.
        init(
            _ manifests: LayerManifests?, _ inventory: LayerInventory, _ map: ConfigMap?, in revision: [LayerManifests],
            _ snapshot: Snapshot, now: Timestamp
        ) {
            let isRemoved = manifests == nil
            let manifests = manifests ?? LayerManifests.none
            name = inventory.layer
            self.manifests = manifests
            self.inventory = inventory
            self.map = map
            self.snapshot = snapshot
            let configuration = PodConfiguration(of: manifests.masked)
            objects = zip(manifests.objects, manifests.masked).map { manifest, masked in
                LayerObject(
                    manifest, masked: masked, configuration: configuration.hash(for: masked),
                    inventory.entries[manifest.key] ?? .init(), in: snapshot, now: now)
            }
            let wanted = Set(objects.map(\.key))
            let dropped = inventory.entries.keys.filter { !wanted.contains($0) }.sorted { left, right in
                (LayerPlan.place(of: right.kind), right) < (LayerPlan.place(of: left.kind), left)
            }
            former = dropped.compactMap { snapshot[$0] }.filter {
                $0.label(LayerInventory.layerLabel) == inventory.layer && !LayerPlan.isEssential($0, in: snapshot)
            }
            let unwanted = former.filter { object in !revision.contains { $0.needs(object.key) } }
            let staysBehind = { (object: Unstructured) in
                !isRemoved && LayerPlan.kindsThatHoldOthers.contains(object.groupKind)
            }
            toPrune = unwanted.filter { !staysBehind($0) }
            leftBehind = unwanted.filter(staysBehind)
            unseen = dropped.filter { key in
                isRemoved && !LayerPlan.observedKinds.contains(key.kind)
                    && inventory.entries[key]?.digest.isEmpty == false
                    && !revision.contains { $0.needs(key) }
            }
        }

        /// The digest of the manifests, whatever their state in the cluster.
        var digest: String { SHA256Digest.prefixed(of: Array(objects.map(\.digest).joined().utf8)) }

        /// Objects that are missing, differ from their manifest, or were never applied.
        var toApply: [LayerObject] { objects.filter(\.isDue) }

        /// The objects of a removed layer to delete next. The others wait until these are gone.
        ///
        /// Webhooks and APIServices go first, because they would fail all requests once their pods are gone. Custom
        /// resources and then their definitions follow, while the operators that remove their finalizers still run.
        var nextToDelete: (objects: [Unstructured], unseen: [ObjectKey]) {
            func objects(_ place: Place) -> [Unstructured] {
                toPrune.filter { LayerPlan.place(of: $0.groupKind) == place }
            }
            let customResources = unseen.filter { LayerPlan.place(of: $0.kind) == .customResource }
            let (gates, definitions) = (objects(.gate), objects(.definition))
            if !gates.isEmpty { return (gates, []) }
            if !customResources.isEmpty { return ([], customResources) }
            if !definitions.isEmpty { return (definitions, []) }
            return toPrune.isEmpty ? ([], unseen) : (toPrune, [])
        }

        /// The reasons why objects of the layer are not ready.
        var blockers: [(ObjectKey, String)] {
            objects.compactMap { object in
                if object.isRepeatedlyDeleted { return (object.key, "another client deletes it each time") }
                return object.live.flatMap { LayerReadiness.blocker(of: $0, in: snapshot) }.map { (object.key, $0) }
            }
        }

        /// Whether the layer has ever been complete and ready with these manifests. Until then, the layers above it
        /// wait for it; later problems do not hold them up.
        var isSettled: Bool { objects.isEmpty || inventory.settled == digest }
    }

    let layers: [Layer]
    /// Layers that the revision no longer has, last installed first.
    let removed: [Layer]

    init(_ scope: ClusterScope, _ revision: ClusterRevision, now: Timestamp) {
        let inventories = LayerInventory.all(of: scope)
        let present = Dictionary(inventories.map { ($0.inventory.layer, $0) }, uniquingKeysWith: { first, _ in first })
        let secrets = SensitiveValues(of: revision, scope)
        let wanted = revision.layers
        let manifests = wanted.map { LayerManifests($0, secrets: secrets) }
        layers = zip(wanted, manifests).map { layer, own in
            Layer(
                own, present[layer.name]?.inventory ?? LayerInventory(layer: layer.name), present[layer.name]?.map,
                in: manifests, scope.snapshot, now: now)
        }
        let kept = Set(wanted.map(\.name))
        // An inventory is created when the installation of its layer begins.
        let gone = inventories.filter { !kept.contains($0.inventory.layer) }.sorted { left, right in
            (right.map.creationTimestamp?.microseconds ?? 0, right.map.name)
                < (left.map.creationTimestamp?.microseconds ?? 0, left.map.name)
        }
        removed = gone.map { Layer(nil, $0.inventory, $0.map, in: manifests, scope.snapshot, now: now) }
    }

    /// Returns the configuration hash that any layer has recorded for `key`, so that moving a workload to another layer
    /// does not replace its pods.
    func configuration(of key: ObjectKey) -> String? {
        (layers + removed).lazy.compactMap { $0.inventory.entries[key]?.configuration }.first
    }

    /// The waits of the first layer that is being installed or changed, or else removed; empty once all layers are
    /// complete.
    var waits: [Wait] {
        for layer in layers where !layer.isSettled {
            let waits = Self.waits(of: layer)
            if !waits.isEmpty { return waits }
        }
        return removed.first.map { [Self.wait(forDeletionOf: $0)] } ?? []
    }

    private static func wait(forDeletionOf layer: Layer) -> Wait {
        let next = layer.nextToDelete
        let object = next.objects.first(where: \.isDeleting) ?? next.objects.first
        let key = object?.key ?? next.unseen.first ?? layer.map?.key
        let detail = key.map { ": \($0) remains" } ?? ""
        return wait(
            forDeletionOf: key, object,
            "the objects of the removed layer \(layer.name) are being deleted\(detail)")
    }

    private static func wait(forDeletionOf key: ObjectKey?, _ object: Unstructured?, _ message: String) -> Wait {
        let cause = object.flatMap(LayerReadiness.deletionBlocker).map { ", \($0)" } ?? ""
        return Wait(
            .pruningLayer, message + cause, on: key,
            unblockedBy: "it is gone; its finalizers are removed by the controllers that added them")
    }

    static func waits(of layer: Layer) -> [Wait] {
        if !layer.manifests.missingSecrets.isEmpty {
            let names = layer.manifests.missingSecrets.joined(separator: ", ")
            return [
                Wait(
                    .secretMissing, "the layer \(layer.name) needs values that are missing: \(names)",
                    unblockedBy: "the Secrets of spec.variablesFrom have entries for \(names)")
            ]
        }
        let rejections =
            layer.toApply.lazy.compactMap(\.refusal)
            + layer.toPrune.lazy.compactMap { layer.snapshot.waits.refusal(of: $0.key) }
        if let refusal = rejections.first { return [refusal.wait] }
        if let first = layer.toApply.first?.key {
            return [
                Wait(
                    .applyingLayer, "the layer \(layer.name) is being applied", on: first,
                    unblockedBy: "the API server accepts \(first)")
            ]
        }
        if let first = layer.toPrune.first {
            let message = "\(first.key) is being deleted because the layer \(layer.name) no longer contains it"
            return [wait(forDeletionOf: first.key, first, message)]
        }
        return layer.blockers.map { key, blocker in
            Wait(
                .layerNotReady, "the layer \(layer.name) is not ready: \(key): \(blocker)", on: key,
                unblockedBy: "\(key) is ready")
        }
    }
}
