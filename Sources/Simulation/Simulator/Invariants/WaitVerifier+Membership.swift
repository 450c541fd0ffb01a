import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

// Waits for hosts that join or leave.
extension WaitVerifier {
    /// Checks waits for current and future control-plane hosts.
    var controlPlaneMismatch: String? {
        switch reason {
        case .waitingForHosts:
            let named = activeControlPlane
            return !named.isEmpty && named.allSatisfy(isClaimed) ? "all of them are claimed" : nil
        case .noHosts: return activeControlPlane.contains(where: isClaimed) ? "it has one" : nil
        case .noReachableHost:
            guard let host, isReachable(host) else { return nil }
            return "\(world.machines[host].name) is reachable"
        case .scaleInRefused, .waitingForSuccessor: return host.flatMap(scaleInMismatch)
        default: return nil
        }
    }

    /// Checks why a host that was removed from its pool has to stay.
    private func scaleInMismatch(of host: Int) -> String? {
        let pool = pool(of: host)
        let named = pool?.activeHosts ?? []
        if named.contains(world.machines[host].name) {
            let isReplaced = pool?.spares.compactMap(world.index).contains { machine(of: $0) != nil && !isMember($0) }
            return isReplaced == true ? nil : "its pool names it"
        }
        if reason == .scaleInRefused {
            return named.count >= 3 && named.allSatisfy(isClaimed) ? "the pool names \(named.count) hosts" : nil
        }
        let role = machine(of: host)?.role
        let members = world.sites[site].hosts.filter {
            isHealthy($0) && isMember($0) && !isJoining($0) && machine(of: $0)?.role == role
                && !isLeaving($0)
        }.map { world.machines[$0].name }
        return named.allSatisfy(members.contains) ? "every host that the pool names has joined" : nil
    }

    /// Whether the host has started to leave. It has to finish and rejoin even if its pool names it again.
    private func isLeaving(_ host: Int) -> Bool {
        guard let hostMachine = machine(of: host), !hostMachine.isDeleting else { return true }
        return snapshot.get(Machine.self, namespace: hostMachine.namespace, name: hostMachine.name)?.isDeleting == true
    }

    /// The desired hosts of the control plane.
    private var activeControlPlane: [String] { controlPlane?.activeHosts ?? [] }

    /// The control plane's pool, as far as `server` can know it.
    private var controlPlane: HostPool? {
        let cluster = server == .hub || isLinked ? world.clusterAtHub(site) : world.clusterAtSite(site)
        return cluster.flatMap { $0.scaled($0.pools).first { $0.role == .controlPlane } }
    }

    /// Returns the worker pool that names `host`, or else the control plane's pool.
    private func pool(of host: Int) -> HostPool? {
        let name = world.machines[host].name
        let worker = usedPools.first { $0.role == .worker && $0.hosts.contains(name) }
        let isWorker = machine(of: host)?.role != .controlPlane
        return (isWorker ? worker : nil) ?? usedPools.first { $0.role == .controlPlane } ?? controlPlane
    }

    /// The site's `acceptedPools`, which contain only hosts that the hub has claimed.
    private var usedPools: [HostPool] {
        guard let cluster = world.clusterAtSite(site) else { return [] }
        return cluster.scaled(cluster.acceptedPools)
    }

    private func isClaimed(_ name: String) -> Bool { registered(name)?.consumerCluster == world.sites[site].cluster }

    private func registered(_ name: String) -> EdgeHost? {
        world.hub.get(EdgeHost.self, namespace: SimulatedWorld.namespace, name: name)
    }

    /// Checks the hub's waits whose subject is an EdgeHost.
    var registrationMismatch: String? {
        guard let host = world.sites[site].hosts.first(where: { isSubject(edgeHost(world.machines[$0].name)) })
        else { return nil }
        let name = world.machines[host].name
        guard let found = registered(name) else {
            return reason == .hostNotRegistered ? nil : "\(name) is not registered"
        }
        switch reason {
        case .hostNotRegistered: return "it has registered"
        case .hostNotApproved: return found.isApproved && !found.isRevoked ? "it is approved" : nil
        case .hostNotReset:
            if found.isRevoked { return "it is revoked" }
            let resetTask = world.hub.snapshot[world.machines[host].resetKey].flatMap {
                HostMachine(json: $0.json).task
            }
            let status = world.machines[host].agent.report?.task
            return isReachable(host) && status?.id == resetTask?.id && status?.phase == .done
                ? "\(name) has been reset" : nil
        default: return nil
        }
    }

    private func edgeHost(_ name: String) -> ObjectKey {
        EdgeHost.key(namespace: SimulatedWorld.namespace, name: name)
    }

    private func isSubject(_ key: ObjectKey) -> Bool { key.description == subject }

    /// Checks waits for a host that leaves its cluster.
    func leavingMismatch(_ host: Int) -> String? {
        let name = world.machines[host].name
        switch reason {
        case .machineDeleting:
            let machine: Machine? = snapshot.list(Machine.self).first { isSubject($0.key) }
            return machine?.isDeleting == false ? "it is not being deleted" : nil
        case .hostResetting:
            if isReachable(host), machine(of: host)?.task?.type != .reset { return "\(name) has no Reset task" }
            return progress(of: host)?.phase == .done ? "\(name) has been reset" : nil
        case .hostPendingReset: return isLinked ? "the link to the hub is up" : nil
        case .removingDatastoreMember, .memberRemovalFailed:
            // The subject is either the host that removes the member, or the member's own host.
            let task = machine(of: host)?.task
            let other = task?.type == .removeDatastoreMember ? task?.parameters.host.flatMap(world.index) : host
            let etcd = world.sites[site].etcd
            // An agent that cannot write its journal cannot report that it has removed the member.
            let isJournalBlocked = machine(of: host)?.taskStatus?.reason == .journalNotWritable
            if task?.type == .removeDatastoreMember, isJournalBlocked { return nil }
            return other.map((etcd.members + etcd.learners).contains) == false ? "etcd no longer has that member" : nil
        case .noEligibleMember:
            let free = world.sites[site].etcd.members.first { other in
                other != host && world.memberIsAlive(other) && isReachable(other) && !hasTaskInProgress(other)
            }
            return free.map { "\(world.machines[$0].name) is free" }
        default: return nil
        }
    }

    /// Checks waits for a site, and for objects at the site.
    var siteMismatch: String? {
        switch reason {
        case .siteLeaving:
            let isReleased = world.clusterAtSite(site)?.members.isEmpty == true
            return isReleased && isLinked ? "the site has released them" : nil
        case .scaleRefused: return scaleMismatch
        case .applyingLayer: return world.isUp(site: site) ? "the site's API server accepts writes" : nil
        case .writeRefused:
            let isGone = subjectKey.map { $0.kind == Pod.groupKind && snapshot[$0] == nil } ?? false
            return isGone ? "that pod is gone" : nil
        case .waitingForJoinMaterial:
            let secret = snapshot.list(Secret.self).first { isSubject($0.key) }
            let isComplete = HostPool.Role.allCases.allSatisfy { secret?.json["data", $0.rawValue] != nil }
            return isComplete ? "it has an entry for each role" : nil
        case .probeFailed:
            let probes = snapshot.list(ClusterRevision.self).flatMap(\.layers).flatMap(\.readyToProceed)
            let named = probes.filter { isSubject($0.key) }
            return !named.isEmpty && named.allSatisfy { $0.isSatisfied(by: snapshot[$0.key]) } ? "it succeeds" : nil
        default: return nil
        }
    }

    private var scaleMismatch: String? {
        let replicas: Int
        let pool: HostPool?
        if let deployment = snapshot.list(MachineDeployment.self).first(where: { isSubject($0.key) }) {
            replicas = deployment.replicas
            pool = usedPools.first { ObjectName.pool($0.name, of: world.sites[site].cluster) == deployment.name }
        } else if let controlPlane = snapshot.list(EdgeControlPlane.self).first(where: { isSubject($0.key) }) {
            replicas = controlPlane.replicas
            pool = usedPools.first { $0.role == .controlPlane }
        } else {
            return "that object is gone"
        }
        return pool?.activeHosts.count == replicas ? "the pool has \(replicas) active hosts" : nil
    }
}
