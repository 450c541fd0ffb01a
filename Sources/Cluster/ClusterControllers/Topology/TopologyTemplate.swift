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
        deployment.spec = [
            "clusterName": .string(scope.name),
            "replicas": JSONValue(scale.replicas),
            "selector": ["matchLabels": JSONValue(scope.labels(of: pool))],
            "template": [
                "metadata": [
                    "labels": JSONValue(scope.labels(of: pool)),
                    "annotations": [Annotation.revision: .string(revision.name)],
                ],
                "spec": [
                    "clusterName": .string(scope.name), "version": .string("v\(revision.kubernetesVersion)"),
                    "bootstrap": ["configRef": reference(HostConfigTemplate.groupKind, name)],
                    "infrastructureRef": reference(HostMachineTemplate.groupKind, name),
                ],
            ],
            "rollout": ["strategy": ["type": "OnDelete"]],
        ]
        return deployment
    }

    /// Returns the health check of a pool. A host has failed when its node has been unhealthy for five minutes, or for
    /// longer while it joins or is updated.
    func healthCheck(_ pool: HostPool) -> MachineHealthCheck {
        var check = MachineHealthCheck(namespace: scope.namespace, name: ObjectName.pool(pool.name, of: scope.name))
        check.labels = scope.labels(of: pool)
        check.ownerReferences = [OwnerReference(to: cluster, isController: false)]
        check.spec = [
            "clusterName": .string(scope.name),
            "selector": selector(of: pool),
            "checks": [
                "nodeStartupTimeoutSeconds": .integer(scope.returnLimit.components.seconds),
                "unhealthyNodeConditions": [
                    ["type": "Ready", "status": "Unknown", "timeoutSeconds": 300],
                    ["type": "Ready", "status": "False", "timeoutSeconds": 300],
                ],
            ],
        ]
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
