import APIMachinery
import APIServer
import CorbelAPI
import EdgeClusterController
import Planning

/// Validates a template as the smallest cluster that can be made of it.
struct ClusterTemplateAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterTemplate.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.old?.spec != request.object.spec else { return request.object }
        try request.definition.requireValid(request.object, old: request.old)
        let template = ClusterTemplate(request.object)
        var errors = Self.problems(of: Unstructured(template.draft(named: "sample")))
        if errors.isEmpty { errors = try Self.problemsWithHosts(of: template) }
        guard errors.isEmpty else { throw request.invalid(errors.map(Self.placed)) }
        return request.object
    }

    /// Returns the problems by the schema of a cluster, and the fields that only a cluster may have.
    private static func problems(of draft: Unstructured) -> [FieldError] {
        let pruned = EdgeCluster.definition.prune(draft)
        var errors = pruned.unknownFields.map { field in
            FieldError.forbidden(
                field.path, "unknown field" + (field.similar.first.map { "; did you mean \($0)?" } ?? ""))
        }
        errors += EdgeCluster.definition.validate(EdgeCluster.definition.applyDefaults(to: pruned.object))
        for path in ClusterTemplate.requests where draft.spec[path: path] != nil {
            errors.append(.forbidden("spec." + path.joined(separator: "."), "is a request to one running cluster"))
        }
        let pools = EdgeCluster(draft).pools
        for (index, pool) in pools.enumerated() where !(pool.hosts + pool.spares).isEmpty {
            let detail = "a template names no hosts and no spares; set replicas to the number of hosts"
            errors.append(.forbidden("spec.pools[\(index)]", detail))
        }
        let open = pools.filter { $0.machineTemplate == nil && !$0.setsReplicas }.map(\.name)
        if open.count > 1 {
            let detail = "only one pool can take the remaining hosts; set replicas in all others of these"
            errors.append(.invalid("spec.pools", JSONValue(open), detail))
        }
        return errors
    }

    private static func problemsWithHosts(of template: ClusterTemplate) throws -> [FieldError] {
        var cluster = template.draft(named: "sample")
        let hasOpenWorkers = template.poolsOfHosts.contains { !$0.setsReplicas && $0.role == .worker }
        let count = template.minimumHosts + (hasOpenWorkers ? 1 : 0)
        cluster.pools = try template.pools(with: (0..<count).map { "host-\($0)" })
        let complete = EdgeCluster(EdgeCluster.definition.applyDefaults(to: Unstructured(cluster)))
        // Each cluster brings its own endpoint.
        let hasEndpoint = cluster.network?.controlPlaneEndpoint?.host != nil
        return ClusterValidation.problems(changing: nil, to: complete).filter {
            hasEndpoint || !$0.field.hasPrefix("spec.network.controlPlaneEndpoint")
        }
    }

    /// Moves an error about a cluster to the template's field.
    private static func placed(_ error: FieldError) -> FieldError {
        var error = error
        error.field = error.field.replacing(#/^spec/#, with: "spec.cluster")
            .replacing(#/^metadata\.labels/#, with: "spec.clusterLabels")
        return error
    }
}
