import ClusterControllers
import ControlLoop
import CorbelAPI
import Revisions

/// Stores the secret values for which a revision's layers have placeholders. `RevisionHistoryReconciler` removes them.
enum LayerSecrets {
    /// Adds the entries that are missing. A stored entry never changes, so generated passwords stay the same.
    static func ensure(
        _ resolved: ResolvedRevision, of cluster: EdgeCluster, in snapshot: Snapshot, _ decision: inout Decision
    ) {
        for (layer, entries) in resolved.layerSecrets.sorted(by: { $0.key < $1.key }) where !entries.isEmpty {
            let name = ObjectName.layerSecret(layer, of: cluster.name)
            let stored: Secret? = snapshot.get(Secret.self, namespace: cluster.namespace, name: name)
            // Without the cluster's label, which would make the pivot move the Secret instead of copying it.
            var secret = stored ?? Secret(namespace: cluster.namespace, name: name)
            if !secret.ownerReferences.contains(where: { $0.uid == cluster.uid }) {
                secret.ownerReferences = [OwnerReference(to: cluster, isController: true)]
            }
            for (key, value) in entries where secret.json["data", key] == nil {
                secret.json["data", key] = .string(Base64.encode(Array(value.utf8)))
            }
            if let stored { decision.update(secret, from: stored) } else { decision.create(secret) }
        }
    }
}
