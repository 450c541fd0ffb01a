import CorbelAPI

/// Creates the Machines for the hosts of a pool.
struct MachineCreation {
    let scope: ClusterScope
    let pool: HostPool
    let revision: ClusterRevision

    func machine(for host: String, mode: HostConfig.Mode, owner: some Resource) -> Machine {
        let name = ObjectName.machine(host, of: scope.name)
        var machine = Machine(namespace: scope.namespace, name: name)
        machine.labels = scope.labels(of: pool)
        machine.annotations = [
            Annotation.host: host, Annotation.bootstrapMode: mode.rawValue, Annotation.revision: revision.name,
        ]
        if pool.isProvisioned { machine.instanceState = .requested }
        machine.finalizers = [Machine.finalizer]
        machine.setController(owner)
        machine.clusterName = scope.name
        machine.version = "v\(revision.kubernetesVersion)"
        machine.configRef = ContractReference(HostConfig.groupKind, name: name)
        machine.infrastructureRef = ContractReference(HostMachine.groupKind, name: name)
        return machine
    }
}
