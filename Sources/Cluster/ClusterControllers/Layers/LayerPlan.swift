import ControlLoop
import CorbelAPI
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
        /// The former objects that stay because other objects would be deleted with them.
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
            let isGone = manifests == nil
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
            let leaving = inventory.entries.keys.filter { !wanted.contains($0) }.sorted { left, right in
                (LayerPlan.place(of: right.kind), right) < (LayerPlan.place(of: left.kind), left)
            }
            former = leaving.compactMap { snapshot[$0] }.filter {
                $0.label(LayerInventory.layerLabel) == inventory.layer && !LayerPlan.isEssential($0, in: snapshot)
            }
            let unwanted = former.filter { object in !revision.contains { $0.needs(object.key) } }
            let staysBehind = { (object: Unstructured) in
                !isGone && LayerPlan.kindsThatHoldOthers.contains(object.groupKind)
            }
            toPrune = unwanted.filter { !staysBehind($0) }
            leftBehind = unwanted.filter(staysBehind)
            unseen = leaving.filter { key in
                isGone && !LayerPlan.observedKinds.contains(key.kind) && inventory.entries[key]?.digest.isEmpty == false
                    && !revision.contains { $0.needs(key) }
            }
        }

        /// The digest of the manifests, whatever their state in the cluster.
        var digest: String { ContentDigest.sha256(Array(objects.map(\.digest).joined().utf8)) }

        /// Objects that are missing, differ from their manifest, or were never applied.
        var toApply: [LayerObject] { objects.filter(\.isDue) }

        /// The objects of a removed layer to delete next. The rest waits until these are gone.
        ///
        /// Webhooks and APIServices go first: without their pods, they would make the writes of all others fail.
        /// Custom resources follow, then their definitions with any objects that others have created from them, while
        /// the operators that remove their finalizers still run.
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
        var obstacles: [(ObjectKey, String)] {
            objects.compactMap { object in
                if object.isKeptAway { return (object.key, "another client deletes it each time") }
                return object.live.flatMap { LayerReadiness.obstacle(of: $0, in: snapshot) }.map { (object.key, $0) }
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

    /// Returns the configuration hash from an object's installation by another layer, so that a move does not replace
    /// its pods.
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
        return removed.first.map { [Self.wait(forTheEndOf: $0)] } ?? []
    }

    private static func wait(forTheEndOf layer: Layer) -> Wait {
        let next = layer.nextToDelete
        let object = next.objects.first(where: \.isDeleting) ?? next.objects.first
        let key = object?.key ?? next.unseen.first ?? layer.map?.key
        let rest = key.map { ": \($0) remains" } ?? ""
        return wait(
            forTheEndOf: key, object,
            "the objects of the removed layer \(layer.name) are being deleted\(rest)")
    }

    private static func wait(forTheEndOf key: ObjectKey?, _ object: Unstructured?, _ message: String) -> Wait {
        let hold = object.flatMap(LayerReadiness.hold).map { ", \($0)" } ?? ""
        return Wait(
            "PruningLayer", message + hold, on: key,
            unblockedBy: "it is gone; its finalizers are removed by the controllers that added them")
    }

    static func waits(of layer: Layer) -> [Wait] {
        if !layer.manifests.missingSecrets.isEmpty {
            let names = layer.manifests.missingSecrets.joined(separator: ", ")
            return [
                Wait(
                    "SecretMissing", "the layer \(layer.name) needs values that are missing: \(names)",
                    unblockedBy: "the Secrets of spec.variablesFrom have entries for \(names)")
            ]
        }
        let refusals =
            layer.toApply.lazy.compactMap(\.refusal)
            + layer.toPrune.lazy.compactMap { layer.snapshot.waits.refusal(of: $0.key) }
        if let refusal = refusals.first { return [refusal.wait] }
        if let first = layer.toApply.first?.key {
            return [
                Wait(
                    "ApplyingLayer", "the layer \(layer.name) is being applied", on: first,
                    unblockedBy: "the API server accepts \(first)")
            ]
        }
        if let first = layer.toPrune.first {
            let message = "\(first.key) is being deleted because the layer \(layer.name) no longer contains it"
            return [wait(forTheEndOf: first.key, first, message)]
        }
        return layer.obstacles.map { key, obstacle in
            Wait(
                "LayerNotReady", "the layer \(layer.name) is not ready: \(key): \(obstacle)", on: key,
                unblockedBy: "\(key) is ready")
        }
    }
}
