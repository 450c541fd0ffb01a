import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import Revisions
import Workers

/// Validates a profile when it is written, instead of when a cluster uses it. An unchanged spec is not validated again,
/// because it may predate a rule.
struct ProfileAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterProfile.groupKind]
    let client: any ResourceClient
    var workers = Workers.inProcess

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.old?.spec != request.object.spec else { return request.object }
        // Check the schema first: it bounds the number and length of the names in the resolver's errors.
        try request.definition.requireValid(request.object, old: request.old)
        let problems = try await workers.problems(of: ClusterProfile(request.object))
        guard problems.isEmpty else { throw request.invalid(problems.map(\.fieldError)) }
        try await requireUnusedVersion(request)
        return request.object
    }

    /// Clusters refer to a profile by a name and a version, so a second object with both would replace the first.
    ///
    /// A project's own profile may hide a shared one.
    private func requireUnusedVersion(_ request: AdmissionRequest) async throws {
        let profile = ClusterProfile(request.object)
        let old = request.old.map { ClusterProfile($0) }
        guard !request.isFromHub, old?.profileName != profile.profileName || old?.version != profile.version else {
            return
        }
        let others = try await client.list(ClusterProfile.self, namespace: profile.namespace)
            .filter { $0.name != profile.name && $0.version == profile.version && $0.sharedFrom == nil }
        for name in [profile.profileName, profile.name] {
            guard let other = others.first(where: { $0.profileName == name || $0.name == name }) else { continue }
            let detail = "the ClusterProfile \(other.name) is already this version of \(name); choose a new version"
            throw request.invalid([.invalid("spec.version", .string(profile.version), detail)])
        }
    }
}
