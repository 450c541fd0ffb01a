import ControlLoop
import CorbelAPI

/// The objects of one cluster in a snapshot.
struct ClusterScope {
    /// The plane whose API server stores the cluster's objects.
    enum Plane: String {
        case hub = "Hub"
        case site = "Site"
    }

    let snapshot: Snapshot
    let namespace: String
    let name: String

    init(_ snapshot: Snapshot, namespace: String, name: String) {
        self.snapshot = snapshot
        self.namespace = namespace
        self.name = name
    }

    /// Creates the scope of the cluster that an object names in Cluster API's label.
    init(_ snapshot: Snapshot, of object: some Resource) {
        self.init(snapshot, namespace: object.namespace, name: object.label(WellKnown.clusterName) ?? "")
    }

    var edgeCluster: EdgeCluster? { find(name) }
    var cluster: Cluster? { find(name) }
    var hostCluster: HostCluster? { find(name) }
    var controlPlane: EdgeControlPlane? { find(ObjectName.controlPlane(name)) }

    func find<Kind: TypedResource>(_ name: String) -> Kind? {
        snapshot.get(Kind.self, namespace: namespace, name: name)
    }

    func list<Kind: TypedResource>(_: Kind.Type) -> [Kind] {
        snapshot.list(Kind.groupKind, namespace: namespace).compactMap { object in
            object.label(WellKnown.clusterName) == name ? Kind(json: object.json) : nil
        }
    }

    /// Whether an object with one of this cluster's names belongs to another cluster: `shop-1-till` is the pool
    /// `1-till` of `shop`, and the pool `till` of `shop-1`.
    func isForeign(_ object: some Resource) -> Bool { object.label(WellKnown.clusterName).map { $0 != name } ?? false }

    /// Returns the labels of the machines in a pool, and of the objects that manage them.
    func labels(of pool: HostPool) -> [String: String] {
        var labels = [WellKnown.clusterName: name, WellKnown.poolName: pool.name]
        if pool.role == .controlPlane { labels[WellKnown.controlPlane] = "" }
        return labels
    }

    var machines: [Machine] { list(Machine.self) }
    var hostMachines: [HostMachine] { list(HostMachine.self) }

    func hostMachine(of machine: Machine) -> HostMachine? { find(machine.name) }
    func hostMachine(ofHost host: String) -> HostMachine? { find(ObjectName.machine(host, of: name)) }
    func machine(ofHost host: String) -> Machine? { find(ObjectName.machine(host, of: name)) }

    /// Returns the wait for a host that is in maintenance, or `nil` if it is not.
    func maintenance(of host: HostMachine) -> Wait? {
        guard let since = edgeCluster?.hostsInMaintenance[host.hostName] else { return nil }
        return Wait(
            "HostInMaintenance", "\(host.hostName) is in maintenance, and is left alone until that ends", on: host.key,
            since: since, unblockedBy: "spec.maintenance is cleared on the EdgeHost \(host.hostName) at the hub")
    }

    /// Whether a host can get a Machine. One that changes its pool or was handed back is reset first.
    func isFree(_ host: String) -> Bool {
        machine(ofHost: host) == nil && edgeCluster?.handedBack.contains(host) != true
    }

    /// Whether the plane has the revision that a host runs.
    func knowsRevision(of host: HostMachine) -> Bool {
        let revision: ClusterRevision? = host.running.flatMap { find($0.revision) }
        return revision != nil
    }

    /// Returns the Node of a host, which has the host's name.
    func node(ofHost host: String) -> Node? { snapshot.get(Node.self, name: host) }

    /// The pools as the hub has accepted them, with only the hosts that it has claimed.
    var acceptedPools: [HostPool] { edgeCluster?.acceptedPools ?? [] }

    /// The accepted pools with the number of hosts that serve, which the spec or a user who scaled the pool has set.
    var pools: [HostPool] {
        acceptedPools.map { pool in
            guard !pool.setsReplicas, let object = scaledObject(of: pool), let count = PoolScale.serving(object) else {
                return pool
            }
            var serving = pool
            serving.replicas = count
            return serving
        }
    }

    /// Returns the object that has the `scale` subresource for a pool.
    func scaledObject(of pool: HostPool) -> (any Resource)? {
        switch pool.role {
        case .controlPlane: return controlPlane
        case .worker:
            let deployment: MachineDeployment? = find(ObjectName.pool(pool.name, of: name))
            return deployment.flatMap { isForeign($0) ? nil : $0 }
        }
    }

    /// The control plane's only pool, whatever its current name.
    var controlPlanePool: HostPool? { pools.first { $0.role == .controlPlane } }
    func workerPool(named name: String) -> HostPool? { pools.first { $0.role == .worker && $0.name == name } }
    func pool(of machine: Machine) -> HostPool? {
        machine.isControlPlane ? controlPlanePool : workerPool(named: machine.pool)
    }

    /// Returns the hosts that the pool of a machine should have.
    func membership(ofPoolWith machine: Machine) -> PoolMembership? {
        guard let pool = pool(of: machine) else { return nil }
        if machine.isControlPlane { return controlPlane.map { PoolMembership(pool, owner: $0, in: self) } }
        let set: MachineSet? = find(ObjectName.pool(pool.name, of: name))
        return set.map { PoolMembership(pool, owner: $0, in: self) }
    }

    /// Returns the pool of a set's machines, or `nil` once the EdgeCluster no longer has it.
    func pool(of set: MachineSet) -> HostPool? { set.label(WellKnown.poolName).flatMap(workerPool(named:)) }

    /// Returns the machines of a worker pool. A machine keeps the pool name that it was created with, so a
    /// control-plane machine may have a name that a worker pool has taken since.
    func workers(ofPool name: String?) -> [Machine] { machines.filter { !$0.isControlPlane && $0.pool == name } }

    /// The revision whose layers run.
    var revision: ClusterRevision? { cluster?.annotation(Annotation.revision).flatMap { find($0) } }

    var plane: Plane { edgeCluster?.plane ?? .hub }
    var epoch: Int { edgeCluster?.epoch ?? 1 }

    /// Whether the cluster or this object is paused (Cluster API's contract). An object without a Cluster counts as
    /// paused: each kind has its own watch, so when a pivot removes a cluster, its Cluster may disappear first.
    func isPaused(_ object: some Resource) -> Bool {
        object.annotation(WellKnown.paused) != nil || cluster?.isPaused ?? true || edgeCluster?.isRestored ?? false
    }

    /// Returns a limit of `spec.update`.
    func updateLimit(_ field: String, default value: Duration) -> Duration {
        edgeCluster?.spec["update", field]?.stringValue.flatMap(Duration.init(goNotation:)) ?? value
    }

    /// How long an updated host may wait for others to become healthy before it rolls back by itself.
    var validateLimit: Duration { updateLimit("validateLimit", default: .seconds(3600)) }

    /// How long a host that is joining or being updated may be silent before it counts as dead: as long as it may take
    /// to roll back by itself, and twenty minutes for the reboots.
    var returnLimit: Duration { validateLimit + .seconds(1200) }

    var updates: [ClusterUpdate] {
        snapshot.list(ClusterUpdate.self, namespace: namespace).filter { $0.clusterName == name }
    }

    /// The update that is under way, if any.
    var activeUpdate: ClusterUpdate? { updates.first(where: \.isUnderWay) }

    /// The update that hosts neither join nor leave during. Once the cluster's revision is the update's, all hosts have
    /// finished, and only layers are left, whose pods may need the next host. A host that has fallen back since may be
    /// updated again.
    var updateOfHosts: ClusterUpdate? {
        guard let update = activeUpdate, update.phase == .progressing else { return nil }
        let isLeft = cluster?.annotation(Annotation.revision) != update.toRevision
        return isLeft || hostMachines.contains { $0.task?.id == update.taskID && !$0.isIdle } ? update : nil
    }

    /// Whether a host has failed in an update that has yet to halt for it. Another task would hide the failure, and the
    /// host would be updated again without a user's request. No update halts for a host that is leaving.
    func isAboutToHaltUpdate(_ host: HostMachine) -> Bool {
        guard host.currentTaskStatus?.phase.isFailure == true, machine(ofHost: host.hostName)?.isDeleting == false
        else { return false }
        return updates.contains { $0.mayBeUnderWay && !$0.isAborted && $0.taskID == host.task?.id }
    }
}

extension EdgeCluster {
    var plane: ClusterScope.Plane {
        get { json["status", "plane"]?.stringValue.flatMap(ClusterScope.Plane.init) ?? .hub }
        set { json["status", "plane"] = .string(newValue.rawValue) }
    }

    /// The pools of the spec, with only the hosts that have been claimed.
    var acceptedPools: [HostPool] { (json["status", "pools"]?.arrayValue ?? []).map(HostPool.init(json:)) }

    /// The hosts that have a Machine, as the plane that runs the cluster last reported.
    var members: [String] {
        get { json["status", "members"]?.stringList ?? [] }
        set { json["status", "members"] = JSONValue(newValue) }
    }

    /// The generation of the spec whose pools the members were created from.
    var membersGeneration: Int {
        get { json["status", "membersGeneration"]?.intValue ?? 0 }
        set { json["status", "membersGeneration"] = JSONValue(newValue) }
    }
}

extension ClusterUpdate {
    /// Whether hosts may be in the middle of the update.
    var isUnderWay: Bool {
        switch phase {
        case .progressing, .paused, .halted: true
        case .pendingApproval, .aborted, .completed, .superseded: false
        }
    }

    /// The ID of the task that a host gets in the present attempt.
    var taskID: String { "update-\(name)-\(attempt)" }

    /// The wait of hosts that are to join or leave while the update is under way.
    var membershipWait: Wait {
        Wait(
            "UpdateUnderWay", "hosts join and leave between updates, not during one", on: key,
            unblockedBy: isAborted
                ? "the hosts that the update \(name) is changing finish or roll back, or workers among them leave "
                    + "their pools"
                : "the update \(name) completes, halts or is paused, or is aborted and its hosts have finished")
    }
}
