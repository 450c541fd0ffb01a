import CorbelAPI

/// The Role and RoleBinding of a host at its site, where it authenticates with the certificate from the hub. It may
/// read HostMachines, EdgeClusters and ClusterRevisions, write the status of its own HostMachine, and read its own
/// bootstrap Secret. It needs this access from before it joins until it has reported its reset, or is revoked.
struct HostAccess {
    private(set) var role: Role
    private(set) var binding: RoleBinding

    /// - Parameter machine: The host's Machine, which owns the permissions.
    init(_ machine: Machine, project: String) {
        role = Role(namespace: machine.namespace, name: "corbel:host:\(machine.name)")
        role.rules = [
            PolicyRule(["get", "list", "watch"], of: [HostMachine.definition.plural], in: [APIGroup.infrastructure]),
            PolicyRule(
                ["update", "patch"], of: ["\(HostMachine.definition.plural)/status"], in: [APIGroup.infrastructure],
                named: [machine.name]),
            PolicyRule(
                ["get", "list"], of: [EdgeCluster.definition.plural, ClusterRevision.definition.plural],
                in: [APIGroup.corbel]),
            PolicyRule(
                ["get"], of: [Secret.definition.plural], in: [APIGroup.core],
                named: [ObjectName.bootstrapSecret(machine.name)]),
        ]
        binding = RoleBinding(namespace: role.namespace, name: role.name)
        binding.role = RoleReference(kind: Role.definition.kind, name: role.name)
        binding.subjects = [
            RoleSubject(.user, EdgeHost.userName(namespace: project, name: machine.hostName))
        ]
        role.labels[WellKnown.clusterName] = machine.clusterName
        role.setController(machine)
        binding.labels = role.labels
        binding.ownerReferences = role.ownerReferences
    }

    /// Deletes the binding.
    func end(in scope: ClusterScope, _ decision: inout Decision) {
        if let bound: RoleBinding = scope.find(binding.name) { decision.delete(bound) }
    }

    /// Creates missing objects, and replaces rules that an older version wrote.
    func ensure(in scope: ClusterScope, _ decision: inout Decision) {
        if let present: Role = scope.find(role.name) {
            var wanted = present
            wanted.rules = role.rules
            decision.update(wanted, from: present)
        } else {
            decision.create(role)
        }
        let bound: RoleBinding? = scope.find(binding.name)
        if bound == nil { decision.create(binding) }
    }
}
