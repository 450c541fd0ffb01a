import APIServer
import CorbelAPI

/// Labels revisions and updates with the name of their cluster, whatever a client sends. The hub selects them by
/// this label, since reading those of a whole project can take gigabytes.
struct ClusterLabelAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterRevision.groupKind, ClusterUpdate.groupKind]

    func admit(_ request: AdmissionRequest) -> Unstructured {
        var object = request.object
        object.labels[WellKnown.clusterName] = object.spec["clusterName"]?.stringValue
        return object
    }
}
