import CorbelAPI

/// The desired objects of a cluster's pools.
struct TopologyTemplate {
    let cluster: Cluster
    let revision: ClusterRevision
    let scope: ClusterScope

    func controlPlane(_ pool: HostPool, _ scale: PoolScale) -> EdgeControlPlane {
        var controlPlane = EdgeControlPlane(namespace: scope.namespace, name: ObjectName.controlPlane(scope.name))
        controlPlane.labels = scope.labels(of: pool)
        controlPlane.finalizers = [EdgeControlPlane.finalizer]
        controlPlane.setController(cluster)
        controlPlane.replicas = scale.replicas
        controlPlane.version = "v\(revision.kubernetesVersion)"
        controlPlane.revision = revision.name
        controlPlane.pool = pool.name
        return controlPlane
    }

    func deployment(_ pool: HostPool, _ scale: PoolScale) -> MachineDeployment {
        let name = ObjectName.pool(pool.name, of: scope.name)
        var deployment = MachineDeployment(namespace: scope.namespace, name: name)
        deployment.labels = scope.labels(of: pool)
        deployment.setController(cluster)
        deployment.clusterName = scope.name
        deployment.replicas = scale.replicas
        deployment.selector = ["matchLabels": JSONValue(scope.labels(of: pool))]
        deployment.template = machineTemplate(pool, name: name)
        deployment.strategyType = "OnDelete"
        return deployment
    }

    private func machineTemplate(_ pool: HostPool, name: String) -> MachineTemplate {
        var machine = Machine(json: [:])
        machine.clusterName = scope.name
        machine.version = "v\(revision.kubernetesVersion)"
        machine.configRef = ContractReference(HostConfigTemplate.groupKind, name: name)
        let provider = pool.isProvisioned ? scope.edgeCluster?.infrastructure?.provider : nil
        let kind = provider?.templateKind ?? HostMachineTemplate.groupKind
        machine.infrastructureRef = ContractReference(kind, name: name)
        var template = MachineTemplate()
        template.metadata.labels = scope.labels(of: pool)
        template.metadata.annotations = [Annotation.revision: revision.name]
        template.spec = machine.spec
        return template
    }

    /// Returns the health check of a pool. A host has failed when its Node has not been ready for the default timeout,
    /// or for `returnTimeout` while it joins or is updated.
    func healthCheck(_ pool: HostPool) -> MachineHealthCheck {
        var check = MachineHealthCheck(namespace: scope.namespace, name: ObjectName.pool(pool.name, of: scope.name))
        check.labels = scope.labels(of: pool)
        check.ownerReferences = [OwnerReference(to: cluster, isController: false)]
        check.clusterName = scope.name
        check.selector = selector(of: pool)
        check.nodeStartupTimeoutSeconds = Int(scope.returnTimeout.components.seconds)
        check.unhealthyNodeConditions = [Condition.Status.unknown, .isFalse].map { status in
            var rule = MachineHealthCheck.Rule()
            rule.type = ConditionType.ready.rawValue
            rule.status = status
            rule.timeoutSeconds = MachineHealthCheck.Rule.fields.timeoutSeconds.absentValue
            return rule
        }
        return check
    }

    /// Returns the selector of a pool's machines. Control-plane machines are selected by role, because they keep the
    /// pool name that they were created with.
    private func selector(of pool: HostPool) -> JSONValue {
        var labels = scope.labels(of: pool)
        if pool.role == .controlPlane {
            labels[WellKnown.poolName] = nil
            return ["matchLabels": JSONValue(labels)]
        }
        let isWorker: JSONValue = ["key": .string(WellKnown.controlPlane), "operator": "DoesNotExist"]
        return ["matchLabels": JSONValue(labels), "matchExpressions": [isWorker]]
    }
}
