import APIMachinery
import APIServer
import ClusterControllers
import CorbelAPI

/// Validates the pools of a cluster against each other, and their labels and taints. Validation ratchets, as in
/// ``ClusterAdmission``.
struct PoolAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.subresource.isEmpty, !request.object.isDeleting, !request.adoptsSiteSpec else {
            return request.object
        }
        let old = request.old.map { EdgeCluster($0) }
        let accepted = old?.acceptedPools ?? []
        let known = old.map { Self.problems(of: $0.pools, accepted: accepted) } ?? []
        let pools = EdgeCluster(request.object).pools
        let problems = Self.problems(of: pools, accepted: accepted).filter { !known.contains($0) }
        guard problems.isEmpty else {
            // Report a schema violation first: a misspelt role also looks like a missing control plane.
            try request.definition.requireValid(request.object, old: request.old)
            throw request.invalid(problems)
        }
        return request.object
    }

    private static func problems(of pools: [HostPool], accepted: [HostPool]) -> [FieldError] {
        let syntax = pools.enumerated().flatMap { index, pool -> [FieldError] in
            let path = "spec.pools[\(index)]"
            return LabelSyntax.problems(of: pool.labels.encodedField, at: "\(path).labels")
                + problems(ofTaints: pool.taints ?? [], at: "\(path).taints")
        }
        return PoolValidation.problems(of: pools, accepted: accepted) + syntax
    }

    /// Returns the errors for which kube-apiserver would reject a Node with these taints.
    private static func problems(ofTaints taints: [JSONValue], at path: String) -> [FieldError] {
        taints.enumerated().flatMap { index, taint -> [FieldError] in
            let field = "\(path)[\(index)]"
            let isRepeated = taints[..<index].contains { $0["key"] == taint["key"] && $0["effect"] == taint["effect"] }
            if isRepeated {
                return [FieldError(.duplicate, field, value: taint, "another taint has the same key and effect")]
            }
            return LabelSyntax.problems(of: [taint["key"]?.stringValue ?? "": taint["value"] ?? ""], at: field)
        }
    }
}
