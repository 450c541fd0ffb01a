import APIServer
import CorbelAPI
import EdgeClusterController

/// Validates what the schema of an EdgeCluster cannot express.
struct ClusterAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.subresource.isEmpty, !request.adoptsSiteSpec else { return request.object }
        let problems = ClusterValidation.problems(
            changing: request.old.map { EdgeCluster($0) }, to: EdgeCluster(request.object))
        guard problems.isEmpty else { throw request.invalid(problems) }
        return request.object
    }
}
