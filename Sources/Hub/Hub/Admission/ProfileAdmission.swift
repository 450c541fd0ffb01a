import APIMachinery
import APIServer
import CorbelAPI
import Revisions
import Workers

/// Validates a profile when it is written, instead of when a cluster uses it. An unchanged spec is not validated again,
/// because it may predate a rule.
struct ProfileAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterProfile.groupKind]
    var workers = Workers.inProcess

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.old?.spec != request.object.spec else { return request.object }
        // Check the schema first: it bounds the number and length of the names in the resolver's errors.
        try request.definition.requireValid(request.object, old: request.old)
        let problems = try await workers.problems(of: ClusterProfile(request.object))
        guard problems.isEmpty else { throw request.invalid(problems.map(\.fieldError)) }
        return request.object
    }
}
