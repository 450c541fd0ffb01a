import CorbelAPI

extension ClusterValidation {
    /// Returns the problems of `spec.infrastructure`, and of the pools' `machineTemplate` and `autoscaling`.
    static func providerProblems(of cluster: EdgeCluster) -> [FieldError] {
        var errors = cluster.infrastructure?.problems(at: "spec.infrastructure") ?? []
        for (index, pool) in cluster.pools.enumerated() {
            errors += templateProblems(of: pool, at: "spec.pools[\(index)]", in: cluster)
            errors += autoscalingProblems(of: pool, at: "spec.pools[\(index)]")
        }
        return errors
    }

    private static func templateProblems(of pool: HostPool, at field: String, in cluster: EdgeCluster) -> [FieldError] {
        guard let template = pool.machineTemplate else { return [] }
        guard let infrastructure = cluster.infrastructure else {
            return [.required("spec.infrastructure", "must name the provider for \(field).machineTemplate")]
        }
        var errors = infrastructure.problems(of: template, at: "\(field).machineTemplate")
        if !pool.hosts.isEmpty || !pool.spares.isEmpty {
            errors.append(.forbidden("\(field).machineTemplate", "a pool has either this, or hosts and spares"))
        }
        if cluster.network?.overlay != nil {
            let detail = "a machine joins before the hub can give it an overlay address: remove spec.network.overlay"
            errors.append(.forbidden("\(field).machineTemplate", detail))
        }
        if pool.role == .controlPlane, infrastructure.provider == .aws || infrastructure.provider == .gcp,
            let host = cluster.network?.controlPlaneEndpoint?.host, IPAddress(host) != nil
        {
            let detail = "must be a DNS name, since a cloud's network ignores the announcements of a virtual IP"
            errors.append(.invalid("spec.network.controlPlaneEndpoint.host", .string(host), detail))
        }
        if pool.autoscaling != nil {
            if pool.maximum == nil { errors.append(.required("\(field).maxReplicas", "must limit autoscaling")) }
        } else if !pool.setsReplicas, pool.minimum == nil || pool.maximum == nil {
            errors.append(.required("\(field).replicas", "set it, or both minReplicas and maxReplicas"))
        }
        if ObjectName.pool(pool.name, of: cluster.name).utf8.count > 52 {
            let detail =
                "with the cluster's name, must have at most 51 characters: hosts are named CLUSTER-POOL-N-SUFFIX"
            errors.append(.invalid("\(field).name", .string(pool.name), detail))
        }
        return errors
    }

    private static func autoscalingProblems(of pool: HostPool, at field: String) -> [FieldError] {
        guard let autoscaling = pool.autoscaling else { return [] }
        var errors: [FieldError] = []
        if pool.role != .worker { errors.append(.forbidden("\(field).autoscaling", "only workers are autoscaled")) }
        if pool.setsReplicas {
            errors.append(.forbidden("\(field).replicas", "with autoscaling, set minReplicas and maxReplicas instead"))
        }
        if !pool.isProvisioned, let maximum = pool.maximum, maximum > pool.hosts.count {
            let detail = "must be at most \(pool.hosts.count): a pool grows into its `hosts`, and not its `spares`"
            errors.append(.invalid("\(field).maxReplicas", JSONValue(maximum), detail))
        }
        let delay = HostPool.Autoscaling.fields.scaleDownAfter
        if let error = problem(of: delay, in: autoscaling, at: "\(field).autoscaling", 1...86400) {
            errors.append(error)
        }
        return errors
    }
}
