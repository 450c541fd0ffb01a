import APIServer
import CorbelAPI

/// Sets the cluster-name label on revisions and updates, whatever a client sends. The hub lists them by this label,
/// because those of a whole namespace can take gigabytes.
struct ClusterLabelAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterRevision.groupKind, ClusterUpdate.groupKind]

    func admit(_ request: AdmissionRequest) -> Unstructured {
        var object = request.object
        let isRevision = object.hasKind(ClusterRevision.groupKind)
        let cluster = isRevision ? ClusterRevision(object).clusterName : ClusterUpdate(object).clusterName
        // The schema rejects an object without a cluster.
        if !cluster.isEmpty { object.labels[WellKnown.clusterName] = cluster }
        return object
    }
}
