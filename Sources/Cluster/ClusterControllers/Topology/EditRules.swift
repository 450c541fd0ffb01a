public import CorbelAPI

/// Which fields of a cluster's Cluster API objects users may edit. The controllers derive all others from the
/// EdgeCluster, and would overwrite or ignore an edit.
///
/// The hub's admission calls ``problem(of:over:)``, and a site's API server enforces ``admissionPolicy(exempting:)``.
/// The rules prevent mistakes, and are no security boundary.
public struct EditRules: Sendable {
    /// The kinds that the rules apply to.
    public static let kinds =
        [
            Cluster.definition, HostCluster.definition, EdgeControlPlane.definition, MachineDeployment.definition,
            MachineSet.definition, MachineHealthCheck.definition, Machine.definition, HostConfig.definition,
            HostMachine.definition,
        ] + ProviderType.definitions

    /// The keys of `spec` that users may always edit, by the plural of the kind.
    static let editable = [
        Cluster.definition.plural: ["paused"], MachineDeployment.definition.plural: ["paused"],
        Machine.definition.plural: ["deletion"],
    ]
    static let replicas = "replicas"

    let cluster: EdgeCluster

    public init(of cluster: EdgeCluster) { self.cluster = cluster }

    /// Returns why a user's write of one of the cluster's objects is refused; `nil` if it is allowed.
    ///
    /// - Parameter old: The stored object; `nil` if the write creates it.
    public func problem(of object: Unstructured, over old: Unstructured?) -> FieldError? {
        guard let plural = Self.kinds.first(where: { object.hasKind($0.groupKind) })?.plural else { return nil }
        guard let old else { return .forbidden("metadata.labels", creationMessage) }
        let isScalable = scalable.contains("\(plural)/\(object.name)")
        let editable = (Self.editable[plural] ?? []) + (isScalable ? [Self.replicas] : [])
        let keys = [object, old].flatMap { $0.spec.objectValue?.keys ?? [] }
        let refused = keys.filter { object.spec[$0] != old.spec[$0] && !editable.contains($0) }
        if refused.contains(Self.replicas) { return .forbidden("spec.replicas", replicasMessage) }
        return refused.first.map { .forbidden("spec.\($0)", editMessage) }
    }

    /// The objects that users may scale, as `PLURAL/NAME`; see ``PoolScale``.
    var scalable: [String] {
        cluster.pools.filter { !$0.setsReplicas }.map { pool in
            let kind = pool.role == .controlPlane ? EdgeControlPlane.definition : MachineDeployment.definition
            return "\(kind.plural)/\(objectName(of: pool))"
        }
    }

    func objectName(of pool: HostPool) -> String {
        pool.role == .controlPlane
            ? ObjectName.controlPlane(cluster.name) : ObjectName.pool(pool.name, of: cluster.name)
    }

    private var source: String { "the EdgeCluster \(cluster.hubNamespace)/\(cluster.name) at the hub" }

    var creationMessage: String {
        "Corbel creates the objects of this cluster; add hosts and pools to spec.pools of \(source)"
    }

    var replicasMessage: String {
        "only the MachineDeployment or EdgeControlPlane of a pool without `replicas` can be scaled; change "
            + "spec.pools of \(source)"
    }

    var editMessage: String {
        "Corbel manages this field; change \(source) instead: spec.profiles for versions and configuration, "
            + "spec.pools for hosts"
    }
}
