import APIServer
import CorbelAPI
import EdgeClusterController

/// Validates what the schema of an EdgeCluster cannot express.
///
/// Validation ratchets: errors that the old object already had are ignored, so that a cluster that predates a rule can
/// still be changed and deleted.
struct ClusterAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.subresource.isEmpty, !request.adoptsSiteSpec else { return request.object }
        let known = request.old.map { ClusterValidation.problems(of: EdgeCluster($0)) } ?? []
        let problems = ClusterValidation.problems(of: EdgeCluster(request.object)).filter { !known.contains($0) }
        guard problems.isEmpty else { throw request.invalid(problems) }
        return request.object
    }
}
