import ControlLoop
import CorbelAPI
import Disruption

// The input of the module `Disruption`, which decides whether a host may go down.
extension ClusterScope {
    /// The cluster's voters. Members on unreachable Nodes count as unhealthy, because their last reports may be stale.
    var quorum: DatastoreQuorum {
        var voters: [DatastoreQuorum.Voter] = []
        var reserves: [DatastoreQuorum.Voter] = []
        for host in hostMachines where host.role == .controlPlane {
            guard let member = host.datastoreMember, !member.isLearner else { continue }
            let entry = DatastoreQuorum.Voter(host: host.hostName, isHealthy: hasHealthyMember(host))
            if (datastoreRole(of: member) ?? .voter) == .voter { voters.append(entry) } else { reserves.append(entry) }
        }
        return DatastoreQuorum(voters: voters, reserves: reserves)
    }

    /// Returns a member's role, as the leader lists it: a host that is down cannot report that it has lost its vote.
    func datastoreRole(of member: DatastoreStatus) -> DatastoreStatus.Role? {
        guard let own = member.role else { return nil }
        let listed = healthyLeader?.datastore?.members ?? []
        return listed.first { $0.id == member.id }?.role ?? own
    }

    /// The host whose member leads. One that went down as the leader still claims to be, so a healthy one comes first.
    var datastoreLeader: String? {
        let leader = healthyLeader ?? hostMachines.first { $0.datastoreMember?.isLeader == true }
        return leader?.hostName
    }

    private var healthyLeader: HostMachine? {
        hostMachines.first { $0.datastoreMember?.isLeader == true && hasHealthyMember($0) }
    }

    /// Whether a host's last reports may be stale: its Node is unreachable, or a revocation has deleted it.
    func isUnreachable(_ host: String) -> Bool {
        node(ofHost: host)?.isUnreachable ?? (edgeCluster?.revokedHosts.contains(host) == true)
    }

    private func hasHealthyMember(_ host: HostMachine) -> Bool {
        host.datastoreMember?.isHealthy == true && !isUnreachable(host.hostName)
    }

    func controlPlaneBudget(now: Timestamp, countsQueuedMaintenance: Bool = true) -> PoolBudget {
        let pool = controlPlanePool
        return PoolBudget(
            pool: pool?.name ?? "", role: .controlPlane(quorum, desiredSize: pool?.activeHosts.count ?? 0),
            hosts: machines.filter(\.isControlPlane).map { poolHost($0, countsQueuedMaintenance, now: now) })
    }

    /// Returns the budget of a worker pool, which has the default `maxUnavailable` once it is removed from the spec.
    func workerBudget(ofPool name: String, now: Timestamp, countsQueuedMaintenance: Bool = true) -> PoolBudget {
        PoolBudget(
            pool: name, role: .workers(maxUnavailable: (workerPool(named: name) ?? HostPool()).maxUnavailable),
            hosts: workers(ofPool: name).map { poolHost($0, countsQueuedMaintenance, now: now) })
    }

    /// Whether updates wait for hosts to join or leave the control plane.
    var updatesAwaitControlPlane: Bool {
        let size = machines.count { $0.isControlPlane && MachineView($0, in: self).hasStartedJoining }
        return Redundancy.requiresResize(from: size, to: controlPlanePool?.activeHosts.count ?? 0)
    }

    private func poolHost(_ machine: Machine, _ countsQueuedMaintenance: Bool, now: Timestamp) -> PoolHost {
        let view = MachineView(machine, in: self)
        let isMember = machine.isControlPlane && (view.hasStartedJoining || machine.isDeleting)
        let state = availability(of: view, now: now)
        return PoolHost(
            view.host, key: view.hostMachine?.key ?? machine.key,
            availability: state == .maintenance && !countsQueuedMaintenance ? .available : state,
            maintenance: view.hostMachine.flatMap(maintenance), problem: isMember ? view.blocker : nil)
    }

    /// A control-plane host counts from its bootstrap, when it may have a vote. A worker counts once it has joined.
    func availability(of view: MachineView, now: Timestamp) -> Availability {
        let machine = view.machine
        if machine.isDeleting {
            return machine.isControlPlane || view.hasJoined && !machine.hostIsDead ? .leaving : .abandoned
        }
        guard let host = view.hostMachine, machine.isControlPlane ? host.hasBootstrapped : host.hasJoined else {
            return .notJoined
        }
        if host.task?.target != nil, !host.canTakeUpdateTask {
            if host.awaitsQuorum, !isUnreachable(view.host) { return .awaitingQuorum }
            let isOverdue = host.currentTaskStatus?.since.map { now - $0 >= validateLimit } ?? false
            return isOverdue ? .stalled : .disrupted
        }
        let requests = host.disruptions.filter(\.isActive)
        if host.isSwitchedOff || requests.contains(where: { $0.reason == .maintenance && $0.phase != .returning }) {
            return .outOfService
        }
        if let restart = requests.first(where: { $0.reason == .restart && $0.phase == .granted }) {
            return restart.since.map { now - $0 >= validateLimit } == true ? .stalled : .disrupted
        }
        if requests.contains(where: { $0.reason == .update || $0.phase != .returning }) { return .cordoned }
        guard view.node?.isReady == true else { return .unready }
        if !requests.isEmpty || view.node?.annotation(Annotation.cordonedBy) != nil { return .cordoned }
        return view.isInMaintenance ? .maintenance : .available
    }
}
