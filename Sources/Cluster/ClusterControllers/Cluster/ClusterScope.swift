public import ControlLoop
public import CorbelAPI

/// The objects of one cluster in a snapshot.
public struct ClusterScope {
    public let snapshot: Snapshot
    public let namespace: String
    public let name: String

    public init(_ snapshot: Snapshot, namespace: String, name: String) {
        self.snapshot = snapshot
        self.namespace = namespace
        self.name = name
    }

    /// Creates the scope of the cluster that an object names in Cluster API's label.
    init(_ snapshot: Snapshot, of object: some Resource) {
        self.init(snapshot, namespace: object.namespace, name: object.label(WellKnown.clusterName) ?? "")
    }

    public var edgeCluster: EdgeCluster? { find(name) }
    public var cluster: Cluster? { find(name) }
    public var hostCluster: HostCluster? { find(name) }
    var controlPlane: EdgeControlPlane? { find(ObjectName.controlPlane(name)) }

    public func find<Kind: TypedResource>(_ name: String) -> Kind? {
        snapshot.get(Kind.self, namespace: namespace, name: name)
    }

    func list<Kind: TypedResource>(_: Kind.Type) -> [Kind] {
        snapshot.list(Kind.self, namespace: namespace, with: .clusterLabel, name)
    }

    /// Whether `object` belongs to another cluster. Names can collide: `shop-1-till` is both the pool `1-till` of
    /// `shop` and the pool `till` of `shop-1`.
    func isForeign(_ object: some Resource) -> Bool { object.label(WellKnown.clusterName).map { $0 != name } ?? false }

    /// Returns the labels of the machines in a pool, and of the objects that manage them.
    func labels(of pool: HostPool) -> [String: String] {
        var labels = [WellKnown.clusterName: name, WellKnown.poolName: pool.name]
        if pool.role == .controlPlane { labels[WellKnown.controlPlane] = "" }
        return labels
    }

    public var machines: [Machine] { list(Machine.self) }
    public var hostMachines: [HostMachine] { list(HostMachine.self) }

    func hostMachine(of machine: Machine) -> HostMachine? { find(machine.name) }
    func hostMachine(ofHost host: String) -> HostMachine? { find(ObjectName.machine(host, of: name)) }
    func machine(ofHost host: String) -> Machine? { find(ObjectName.machine(host, of: name)) }

    /// Returns the wait for a host that is in maintenance or shut down, or `nil` if it is not.
    func maintenance(of host: HostMachine) -> Wait? {
        guard let since = edgeCluster?.hostsInMaintenance[host.hostName] else {
            guard host.isSwitchedOff else { return nil }
            return Wait(
                .hostInMaintenance, "a user has shut \(host.hostName) down", on: host.key,
                unblockedBy: "\(host.hostName) is switched on")
        }
        return Wait(
            .hostInMaintenance, "\(host.hostName) is in maintenance", on: host.key,
            since: since, unblockedBy: "spec.maintenance is cleared on the EdgeHost \(host.hostName) at the hub")
    }

    /// Whether a Machine can be created for `host`: it has none, and is not pending a reset.
    func isFree(_ host: String) -> Bool {
        machine(ofHost: host) == nil && edgeCluster?.pendingReset.contains(host) != true
    }

    /// Whether the snapshot has the revision that `host` runs.
    public func knowsRevision(of host: HostMachine) -> Bool {
        let revision: ClusterRevision? = host.running.flatMap { find($0.revision) }
        return revision != nil
    }

    /// Returns the Node of a host, which has the host's name.
    func node(ofHost host: String) -> Node? { snapshot.get(Node.self, name: host) }

    /// `status.pools` of the EdgeCluster: the pools with only the hosts that the hub has claimed.
    var acceptedPools: [HostPool] { edgeCluster?.acceptedPools ?? [] }

    /// `acceptedPools` with the effective `replicas`, which come from the spec or from the `scale` subresource.
    var pools: [HostPool] {
        acceptedPools.map { pool in
            guard !pool.setsReplicas, let object = scaledObject(of: pool),
                let count = PoolScale.activeReplicas(of: object)
            else {
                return pool
            }
            var scaled = pool
            scaled.replicas = count
            return scaled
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
    func membership(ofPoolWith machine: Machine) -> PoolMembership? { pool(of: machine).flatMap(membership(of:)) }

    func membership(of pool: HostPool) -> PoolMembership? {
        if pool.role == .controlPlane { return controlPlane.map { PoolMembership(pool, owner: $0, in: self) } }
        let set: MachineSet? = find(ObjectName.pool(pool.name, of: name))
        return set.map { PoolMembership(pool, owner: $0, in: self) }
    }

    /// Returns the pool of a set's machines, or `nil` once the EdgeCluster no longer has it.
    func pool(of set: MachineSet) -> HostPool? { set.label(WellKnown.poolName).flatMap(workerPool(named:)) }

    /// Returns the Machines of a worker pool. The pool label is not enough: after the control plane's pool is renamed,
    /// its Machines keep the old name, which a worker pool may reuse.
    func workers(ofPool name: String?) -> [Machine] { machines.filter { !$0.isControlPlane && $0.pool == name } }

    /// The running revision, according to the Cluster's annotation.
    public var revision: ClusterRevision? { cluster?.annotation(Annotation.revision).flatMap { find($0) } }

    var epoch: Int { edgeCluster?.epoch ?? EdgeCluster.fields.epoch.absentValue }

    /// Whether the cluster or this object is paused (Cluster API's contract). An object without a Cluster counts as
    /// paused: each kind has its own watch, so when a pivot removes a cluster, its Cluster may disappear first.
    func isPaused(_ object: some Resource) -> Bool {
        object.annotation(WellKnown.paused) != nil || cluster?.isPaused ?? true || edgeCluster?.isRestored ?? false
    }

    var updatePolicy: UpdatePolicy { edgeCluster?.updatePolicy ?? UpdatePolicy() }

    /// How long an updated host waits for the cluster to become healthy before its agent rolls it back.
    var validateLimit: Duration { updatePolicy.validateLimit }

    /// How long a joining or updating host may be unreachable before it counts as dead: the time until its agent would
    /// roll back, plus twenty minutes for the reboots.
    var returnTimeout: Duration { validateLimit + .seconds(1200) }

    public var updates: [ClusterUpdate] {
        snapshot.list(ClusterUpdate.self, namespace: namespace, with: .cluster, name)
    }

    /// The update that has started and not ended, if any.
    public var activeUpdate: ClusterUpdate? { updates.first(where: \.isActive) }

    /// The update that is changing hosts, and therefore keeps hosts from joining and leaving.
    ///
    /// Once the Cluster has the update's revision, only layers remain, whose pods may need a new host. The update still
    /// counts while it runs a task again on a host that has rolled back since.
    var updateOfHosts: ClusterUpdate? {
        guard let update = activeUpdate, update.phase == .progressing else { return nil }
        let hasRemainingHosts = cluster?.annotation(Annotation.revision) != update.toRevision
        return hasRemainingHosts || hostMachines.contains { $0.task?.id == update.taskID && !$0.isIdle } ? update : nil
    }

    /// Whether the task of `host` has failed in an update that has not halted yet. A new task would overwrite the
    /// failure, and the update would retry the host without a user's request. Updates ignore hosts that are being
    /// deleted.
    func isAboutToHaltUpdate(_ host: HostMachine) -> Bool {
        guard host.currentTaskStatus?.phase.isFailure == true, machine(ofHost: host.hostName)?.isDeleting == false
        else { return false }
        return updates.contains { $0.mayBeUnderWay && !$0.isAborted && $0.taskID == host.task?.id }
    }
}

extension ClusterUpdate {
    /// Whether the update has started and not ended.
    var isActive: Bool {
        switch self.phase {
        case .progressing, .paused, .halted: true
        case .pendingApproval, .aborted, .completed, .superseded: false
        }
    }

    /// The ID of the hosts' tasks in the current attempt.
    var taskID: String { "update-\(name)-\(self.attempt)" }

    /// The wait of a host that cannot join or leave during the update.
    var membershipWait: Wait {
        Wait(
            .updateInProgress, "hosts join and leave between updates, not during one", on: key,
            unblockedBy: self.isAborted
                ? "the hosts that the update \(name) is changing finish or roll back, or workers among them leave "
                    + "their pools"
                : "the update \(name) completes, halts or is paused, or is aborted and its hosts have finished")
    }
}
