import ClusterControllers
import ControlLoop
import CorbelAPI
import Profiles

/// Keeps a finalizer on the profiles or the packs that clusters use. Without them, a cluster would keep running, but
/// could not be changed. Their deletion is accepted, and completes once no cluster needs them, so that tools can
/// delete a set of objects in any order.
///
/// Users' Secrets are not protected, because tools replace them by deleting and recreating them.
struct ProfileProtectionReconciler: Reconciler {
    static let all: [any Reconciler] = [ClusterProfile.groupKind, Pack.groupKind].map { Self(primary: $0) }

    let primary: GroupKind
    var name: String { "\(primary.kind.lowercased())-protection" }
    /// One change of a profile may come with changes of a thousand clusters.
    var batchPeriod: Duration { .milliseconds(200) }

    var watches: [WatchedKind] {
        let primary = primary
        return [EdgeCluster.groupKind, ClusterProfile.groupKind, Pack.groupKind].map { kind in
            // A pack matters only to a deleted one that it replaces.
            WatchedKind(kind, predicate: .spec) { object, snapshot in
                let all = snapshot.list(primary, namespace: object.namespace)
                return (kind == Pack.groupKind ? all.filter(\.isDeleting) : all).map(\.key)
            }
        }
    }

    func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let object = snapshot[key] else { return .done }
        var decision = Decision()
        if !isUsed(object, in: snapshot) {
            decision.removeFinalizer(Finalizer.usedByCluster, from: object)
        } else if !object.isDeleting, !object.finalizers.contains(Finalizer.usedByCluster) {
            var protected = object
            protected.finalizers.append(Finalizer.usedByCluster)
            decision.update(protected, from: object)
        }
        return decision.outcome
    }

    private func isUsed(_ object: Unstructured, in snapshot: Snapshot) -> Bool {
        let profiles = snapshot.list(ClusterProfile.self, namespace: object.namespace)
        guard primary == Pack.groupKind else {
            return hasCluster(in: object.namespace, snapshot) { $0.needs(ClusterProfile(object), among: profiles) }
        }
        // A catalogue has thousands of packs.
        let pack = Pack(object)
        guard profiles.contains(where: { $0.layers.contains { $0.pack?.name == pack.packName } }) else { return false }
        let packs = snapshot.list(Pack.self, namespace: object.namespace)
        return hasCluster(in: object.namespace, snapshot) { $0.needs(pack, among: packs, profiles: profiles) }
    }

    /// Most clusters have the same profiles, so `needs` is called only for the first with each combination.
    private func hasCluster(in namespace: String, _ snapshot: Snapshot, that needs: (EdgeCluster) -> Bool) -> Bool {
        var seen: Set<[[String]]> = []
        for object in snapshot.list(EdgeCluster.groupKind, namespace: namespace) where !object.isDeleting {
            let cluster = EdgeCluster(object)
            let references: [[String]] = cluster.profiles.map { [$0.name, $0.version] }
            if seen.insert(references).inserted || !cluster.revertedEdits.isEmpty, needs(cluster) { return true }
        }
        return false
    }
}
