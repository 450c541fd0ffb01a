import ControlLoop
import CorbelAPI
import Revisions

/// What is expensive to know about the layers of a site, and the blobs and watches that they need.
///
/// It only saves time: `LayerPlan` checks each part against the snapshot, and computes what is missing or outdated.
struct LayerIndex: SnapshotIndex {
    struct Entry {
        let manifests: LayerManifests
        /// The parsed form of `map`.
        let inventory: LayerInventory
        let map: ConfigMap?
        let comparisons: [ObjectKey: LayerObject.Comparison]
    }

    private(set) var layers: [String: Entry] = [:]
    private(set) var kinds: Set<GroupKind> = []
    private(set) var blobs: Set<BlobReference> = []
    /// The namespaces of the clusters, which have the Secrets for the placeholders.
    private var namespaces: Set<String> = []

    var sources: [GroupKind] {
        [Cluster.groupKind, ClusterRevision.groupKind, ClusterUpdate.groupKind, ConfigMap.groupKind, Secret.groupKind]
    }

    /// Wakes every object of a kind.
    static func watched(wakes primary: GroupKind) -> WatchedIndex {
        WatchedIndex(LayerIndex()) { $0.list(primary).map(\.key) }
    }

    func isAffected(by change: CacheChange) -> Bool {
        let object = change.object
        let kind = object.groupKind
        if kind == .volumeClaim, change.old?.awaitsExpansion != change.new?.awaitsExpansion { return true }
        if (change.old?.label(LayerInventory.layerLabel) ?? change.new?.label(LayerInventory.layerLabel)) != nil {
            // Operators write the status of their resources all the time, and no decision depends on it.
            return object.isDeleting || LayerPlan.readsStatus(of: kind) || change.differsOutsideStatus
        }
        switch kind {
        case Cluster.groupKind, ClusterRevision.groupKind, GroupKind.volumeClaim: return change.differsOutsideStatus
        case ClusterUpdate.groupKind:
            return change.old.map { ClusterUpdate($0).mayBeUnderWay }
                != change.new.map { ClusterUpdate($0).mayBeUnderWay }
        case Secret.groupKind: return namespaces.contains(object.namespace)
        default: return false
        }
    }

    func updated(from snapshot: Snapshot) -> LayerIndex {
        var index = LayerIndex()
        for cluster in snapshot.list(Cluster.self) {
            let scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
            index.namespaces.insert(cluster.namespace)
            for update in scope.updates where update.mayBeUnderWay {
                let target: ClusterRevision? = scope.find(update.toRevision)
                index.blobs.formUnion(target?.layerContents ?? [])
            }
            guard let revision = scope.revision else { continue }
            // Nothing that the index keeps depends on the time.
            let plan = LayerPlan(scope, revision, now: Timestamp(seconds: 0))
            for layer in plan.layers + plan.removed { index.add(layer) }
        }
        return index
    }

    private mutating func add(_ layer: LayerPlan.Layer) {
        var comparisons: [ObjectKey: LayerObject.Comparison] = [:]
        for object in layer.objects { comparisons[object.key] = object.comparison }
        layers[layer.name] = Entry(
            manifests: layer.manifests, inventory: layer.inventory, map: layer.map, comparisons: comparisons)
        kinds.formUnion(layer.objects.map(\.key.kind) + layer.manifests.hooks.map(\.key.kind))
        kinds.formUnion(layer.inventory.entries.keys.map(\.kind))
        if layer.readsClaims { kinds.formUnion([.volumeClaim, LayerPlan.statefulSet]) }
        if let content = layer.content { blobs.insert(content) }
    }
}
