import ControlLoop
import CorbelAPI
import Revisions

/// The outstanding work of each layer of a revision, in the order of installation.
struct LayerPlan {
    private(set) var layers: [Layer]
    /// Layers that the revision no longer has, last installed first. One stays for as long as it has objects left.
    private(set) var removed: [Layer]
    let earlier: EarlierValues

    init(_ scope: ClusterScope, _ revision: ClusterRevision, now: Timestamp) {
        let maps = LayerInventory.maps(of: scope)
        let inventories = maps.map { LayerInventory.stored(in: $0, scope.snapshot) }
        let earlier = EarlierValues(scope)
        self.earlier = earlier
        let wanted = revision.layers
        layers = wanted.map { layer in
            let map = maps.first { $0.label(LayerInventory.layerLabel) == layer.name }
            return Layer(layer.name, in: revision, map, among: inventories, earlier, scope, now)
        }
        let names = Set(wanted.map(\.name))
        // An inventory is created when the installation of its layer begins.
        removed = maps.filter { !names.contains($0.label(LayerInventory.layerLabel) ?? "") }.sorted { left, right in
            (right.firstCreation?.microseconds ?? 0, right.name)
                < (left.firstCreation?.microseconds ?? 0, left.name)
        }.map { Layer($0.label(LayerInventory.layerLabel) ?? "", in: nil, $0, among: inventories, earlier, scope, now) }
        // Nodes need the layers up to the pod network to become ready. Once a later one is installed, none waits.
        let later = wanted.indices.filter { wanted[$0].type > .cni && !layers[$0].isEmpty }
        if let first = later.first, later.allSatisfy({ layers[$0].map == nil }), scope.updates.isEmpty {
            layers[first].awaitedNodes = AwaitedNodes(scope, now: now)
        }
        let (present, all) = (layers, layers + removed)
        for index in layers.indices { layers[index].plan(beside: present, among: all) }
        for index in removed.indices { removed[index].plan(beside: present, among: all) }
    }

    /// Returns the configuration hash that any layer has recorded for `key`, so that moving a workload to another layer
    /// does not replace its pods.
    func configuration(of key: ObjectKey) -> String? {
        (layers + removed).lazy.compactMap { $0.inventory.entries[key]?.configuration }.first
    }

    /// The layer to remove next: a layer may depend on those below it.
    var nextToRemove: Layer? { removed.first { !$0.isRetired } }

    /// The waits of the first layer that is being installed or changed, or else removed; empty once all layers are
    /// complete.
    var waits: [Wait] {
        for layer in layers where !layer.isSettled {
            let waits = layer.waits
            if !waits.isEmpty { return waits }
        }
        return nextToRemove.map { [$0.removalWait] } ?? []
    }
}
