import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

// Waits of clusters whose hosts come and go.
extension WaitTruth {
    /// Judges waits for the hosts that serve the control plane, or are to.
    var ofControlPlane: String? {
        switch wait.reason {
        case "WaitingForHosts":
            let named = activeControlPlane
            return !named.isEmpty && named.allSatisfy(isClaimed) ? "all of them are claimed" : nil
        case "NoHosts": return activeControlPlane.contains(where: isClaimed) ? "it has one" : nil
        case "NoHostHeard":
            let asked = wait.message.split(separator: ": ").last?.split(separator: ", ").map(String.init) ?? []
            let heard = asked.compactMap(world.index).first(where: isHeard)
            return heard.map { "\(world.machines[$0].name) responds" }
        case "ScaleInRefused", "WaitingForSuccessor": return host.flatMap(ofDeparture)
        default: return nil
        }
    }

    /// Judges why a host has to stay that is no longer to serve in its pool.
    private func ofDeparture(of host: Int) -> String? {
        let pool = pool(of: host)
        let named = pool?.activeHosts ?? []
        if named.contains(world.machines[host].name) {
            let isReplaced = pool?.spares.compactMap(world.index).contains { machine(of: $0) != nil && !isMember($0) }
            return isReplaced == true ? nil : "its pool names it"
        }
        if wait.reason == "ScaleInRefused" {
            return named.count >= 3 && named.allSatisfy(isClaimed) ? "the pool names \(named.count) hosts" : nil
        }
        let role = machine(of: host)?.role
        let members = world.sites[site].hosts.filter {
            isHealthy($0) && isMember($0) && !isJoining($0) && machine(of: $0)?.role == role
                && !isLeaving($0)
        }.map { world.machines[$0].name }
        return named.allSatisfy(members.contains) ? "every host that the pool names has joined" : nil
    }

    /// Whether the host has begun to leave. If its pool names it again, it has to finish that, and join anew.
    private func isLeaving(_ host: Int) -> Bool {
        guard let held = machine(of: host), !held.isDeleting else { return true }
        return snapshot.get(Machine.self, namespace: held.namespace, name: held.name)?.isDeleting == true
    }

    /// The hosts that users want to serve the control plane.
    private var activeControlPlane: [String] { controlPlane?.activeHosts ?? [] }

    /// The pool of the control plane, as far as the plane can know.
    private var controlPlane: HostPool? {
        let cluster = plane == .hub || isLinked ? world.clusterAtHub(site) : world.clusterAtSite(site)
        return cluster.flatMap { $0.scaled($0.pools).first { $0.role == .controlPlane } }
    }

    /// The pool that a host serves in: that of the control plane, or the one that names the worker.
    private func pool(of host: Int) -> HostPool? {
        let name = world.machines[host].name
        let worker = usedPools.first { $0.role == .worker && $0.hosts.contains(name) }
        let isWorker = machine(of: host)?.role != .controlPlane
        return (isWorker ? worker : nil) ?? usedPools.first { $0.role == .controlPlane } ?? controlPlane
    }

    /// The pools as the site uses them: only with hosts that the hub has claimed.
    private var usedPools: [HostPool] {
        guard let cluster = world.clusterAtSite(site) else { return [] }
        return cluster.scaled((cluster.json["status", "pools"]?.arrayValue ?? []).map(HostPool.init(json:)))
    }

    private func isClaimed(_ name: String) -> Bool { registered(name)?.consumerCluster == world.sites[site].cluster }

    private func registered(_ name: String) -> EdgeHost? {
        world.hub.get(EdgeHost.self, namespace: SimulatedWorld.namespace, name: name)
    }

    /// Judges waits of the hub for a registered host, which they name by its EdgeHost.
    var ofRegistration: String? {
        guard let host = world.sites[site].hosts.first(where: { isNamed(edgeHost(world.machines[$0].name)) })
        else { return nil }
        let name = world.machines[host].name
        guard let found = registered(name) else {
            return wait.reason == "HostNotRegistered" ? nil : "\(name) is not registered"
        }
        switch wait.reason {
        case "HostNotRegistered": return "it has registered"
        case "HostNotApproved": return found.isApproved && !found.isRevoked ? "it is approved" : nil
        case "HostNotReset":
            if found.isRevoked { return "it is revoked" }
            let order = world.hub.snapshot[world.machines[host].resetKey].flatMap { HostMachine(json: $0.json).task }
            let said = world.machines[host].agent.report?.task
            return isHeard(host) && said?.id == order?.id && said?.phase == .done ? "\(name) has been reset" : nil
        default: return nil
        }
    }

    private func edgeHost(_ name: String) -> ObjectKey {
        EdgeHost.key(namespace: SimulatedWorld.namespace, name: name)
    }

    private func isNamed(_ key: ObjectKey) -> Bool { key.description == wait.on }

    /// Judges waits for a host that leaves its cluster.
    func ofLeaving(_ host: Int) -> String? {
        let name = world.machines[host].name
        switch wait.reason {
        case "MachineDeleting":
            let machine: Machine? = snapshot.list(Machine.self).first { isNamed($0.key) }
            return machine?.isDeleting == false ? "it is not being deleted" : nil
        case "HostResetting":
            if isHeard(host), machine(of: host)?.task?.type != .reset { return "\(name) has not been told to" }
            return progress(of: host)?.phase == .done ? "\(name) has been reset" : nil
        case "HostReturning": return isLinked ? "the link to the hub is up" : nil
        case "RemovingEtcdMember", "EtcdRemovalFailed":
            // It names the host that removes the member, or the one whose member that is.
            let task = machine(of: host)?.task
            let other = task?.type == .removeEtcdMember ? task?.parameters["host"].flatMap(world.index) : host
            let etcd = world.sites[site].etcd
            if wait.message.contains("the journal cannot be written") { return nil }
            return other.map((etcd.members + etcd.learners).contains) == false ? "etcd no longer has that member" : nil
        case "NoHelper":
            let free = world.sites[site].etcd.members.first { other in
                other != host && world.memberIsAlive(other) && isHeard(other) && !hasTaskInProgress(other)
            }
            return free.map { "\(world.machines[$0].name) is free" }
        default: return nil
        }
    }

    /// Judges waits of a cluster for its site, and for objects at the site.
    var ofSite: String? {
        switch wait.reason {
        case "SiteLeaving":
            let members = world.clusterAtSite(site)?.json["status", "members"]?.stringList ?? []
            let isReleased = world.clusterAtSite(site) != nil && members.isEmpty
            return isReleased && isLinked ? "the site has released them" : nil
        case "ScaleRefused": return ofScale
        case "ApplyingLayer": return world.isUp(site: site) ? "the site's API server accepts writes" : nil
        case "WriteRefused":
            let isGone = wait.key.map { $0.kind == Pod.groupKind && snapshot[$0] == nil } ?? false
            return isGone ? "that pod is gone" : nil
        case "WaitingForJoinMaterial":
            let secret = snapshot.list(Secret.self).first { isNamed($0.key) }
            let role = wait.message.split(separator: " ").last.map(String.init) ?? ""
            return secret?.json["data", role] == nil ? nil : "it has one"
        case "ProbeDisagrees":
            let probes = snapshot.list(ClusterRevision.self).flatMap(\.layers).flatMap(\.readyToProceed)
            let named = probes.filter { isNamed($0.key) && wait.message.hasSuffix(": \($0.name)") }
            return !named.isEmpty && named.allSatisfy { $0.agrees(snapshot[$0.key]) } ? "it succeeds" : nil
        default: return nil
        }
    }

    private var ofScale: String? {
        let (sets, planes) = (snapshot.list(MachineDeployment.self), snapshot.list(EdgeControlPlane.self))
        let scaled = sets.first { isNamed($0.key) }?.spec ?? planes.first { isNamed($0.key) }?.spec
        guard let asked = scaled?["replicas"]?.intValue else { return "that object is gone" }
        let pool = usedPools.first { wait.message.hasPrefix("the pool \($0.name) ") }
        return pool?.activeHosts.count == asked ? "\(asked) hosts serve" : nil
    }
}
