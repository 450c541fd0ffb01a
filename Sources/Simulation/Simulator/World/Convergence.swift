import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

/// What keeps a world from rest. At rest, clusters run what was requested last on the hosts that were named last,
/// complete and healthy; released hosts are free; and nothing that should end is left.
extension SimulatedWorld {
    /// Whether every cluster is as users last requested it.
    var hasConverged: Bool { sites.indices.allSatisfy { obstacle(at: $0) == nil } }

    /// Whether something that should end is still there.
    var hasLeftovers: Bool { sites.indices.contains { remains(at: $0) != nil } }

    /// What is not at rest yet, in human-readable form.
    var obstacles: [String] {
        sites.indices.flatMap { site -> [String] in
            guard let obstacle = obstacle(at: site) else { return [] }
            let clusters = [clusterAtHub(site), clusterAtSite(site)].compactMap(\.self)
            let waits = clusters.flatMap { $0.json["status", "waits"]?.arrayValue ?? [] }
            let rest = [remains(at: site)].compactMap(\.self) + waits.compactMap { $0["message"]?.stringValue }
            return ["\(sites[site].cluster): \(obstacle)"] + rest.filter { $0 != obstacle }
        }
    }

    /// Whether a cluster is being deleted, or gone. Its site may know that while a restored hub does not.
    func isEnding(_ site: Int) -> Bool {
        if clusterAtSite(site)?.annotation(Annotation.deleting) != nil { return true }
        return hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)?.isDeleting ?? true
    }

    /// Returns the first thing that is not at rest.
    private func obstacle(at site: Int) -> String? {
        if sites[site].awaitsRecreation { return "a user is about to create it again" }
        if sites[site].retriesAt > now { return "a user is about to repeat what the hub has refused" }
        let cluster = hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)
        guard let cluster else { return obstacleToRelease(of: Array(sites[site].hosts)) ?? remains(at: site) }
        if cluster.isRestored { return "the restored hub has not taken the cluster over" }
        if cluster.phase != .running { return "the cluster is \(cluster.phase.rawValue)" }
        let level = cluster.json["status", "health", "level"]?.stringValue ?? "unknown"
        if level != "Green" { return "its health is \(level)" }
        if let update = openUpdate(of: site) { return "\(update.name) is \(update.phase.rawValue)" }
        if let obstacle = obstacleOfPods(at: site) { return obstacle }
        let wanted = Set(cluster.scaled(cluster.pools).flatMap { $0.hosts.prefix($0.replicas) })
        let members = sites[site].hosts.filter { wanted.contains(machines[$0].name) }
        if members.count < wanted.count { return "its pools name unknown hosts" }
        return obstacleOfHosts(members, of: cluster)
            ?? obstacleToRelease(of: sites[site].hosts.filter { !wanted.contains(machines[$0].name) })
            ?? remains(at: site)
    }

    private func obstacleOfHosts(_ hosts: [Int], of cluster: EdgeCluster) -> String? {
        let digest = SimulatedProfiles.digest(
            ofSystem: cluster.variables["os"]?.stringValue ?? SimulatedProfiles.firstSystem)
        let kubernetes = cluster.variables["kubernetes"]?.stringValue ?? SimulatedProfiles.firstKubernetes
        for host in hosts {
            if !serves(host) { return "\(machines[host].name) is not serving" }
            if machines[host].digest != digest { return "\(machines[host].name) runs another system" }
            // For a host that has been off, what its site reports may be as old as its certificates.
            let end = min(machines[host].disk.certificatesExpiry, machines[host].disk.kubeletCertificateExpiry)
            if end < now + Self.expiryMargin { return "certificates of \(machines[host].name) are about to expire" }
            let plane = sites[machines[host].site].plane
            let machine = plane.snapshot[machines[host].key].map { HostMachine(json: $0.json) }
            if machine?.running?.kubernetesVersion != kubernetes || machines[host].disk.kubernetes != kubernetes {
                return "\(machines[host].name) runs another Kubernetes"
            }
            if !hasSettings(machine, of: cluster) { return "\(machines[host].name) has other settings" }
            if let task = machine?.task, task.type == .bootstrap,
                machine?.taskStatus?.id != task.id || machine?.taskStatus?.phase.isFinal != true
            {
                return "\(machines[host].name) has not finished \(task.id)"
            }
        }
        return nil
    }

    /// Whether a host has the settings that its cluster requests. They have no version of their own: the revision that
    /// the host runs tells them.
    private func hasSettings(_ machine: HostMachine?, of cluster: EdgeCluster) -> Bool {
        let wanted = SimulatedProfiles.settings(of: cluster)
        guard !wanted.isEmpty, let machine, let running = machine.running else { return true }
        let revision = hub.get(ClusterRevision.self, namespace: Self.namespace, name: running.revision)
        return revision.map { SimulatedProfiles.settings(of: $0) == wanted } ?? true
    }

    private func obstacleOfPods(at site: Int) -> String? {
        let snapshot = sites[site].plane.snapshot
        if let node = snapshot.list(Node.self).first(where: \.isUnschedulable) { return "\(node.name) is cordoned" }
        if let pod = snapshot.list(Pod.self).first(where: { !$0.isReady }) { return "the pod \(pod.name) is not ready" }
        let incomplete = snapshot.list(Deployment.self).first {
            $0.json["status", "readyReplicas"]?.intValue != $0.replicas
        }
        return incomplete.map { "\($0.name) lacks pods" }
    }

    // MARK: Leftovers

    /// Returns what is left of a cluster on hosts that it has released.
    private func obstacleToRelease(of hosts: [Int]) -> String? {
        for host in hosts {
            let machine = machines[host]
            let site = sites[machine.site]
            if !machine.isLost, machine.disk.isMember || machine.disk.hasEtcdMember {
                return "\(machine.name) has not been reset"
            }
            if (site.etcd.members + site.etcd.learners).contains(host) {
                return "etcd still has the member of \(machine.name)"
            }
            if site.plane.get(Node.self, name: machine.name) != nil { return "the node \(machine.name) still exists" }
            for (plane, name) in [(site.plane, "its site"), (hub, "the hub")] {
                if plane.snapshot[machine.key] != nil || plane.snapshot[machine.resetKey] != nil {
                    return "\(machine.key) still exists at \(name)"
                }
            }
            let registered = hub.get(EdgeHost.self, namespace: Self.namespace, name: machine.name)
            let isNamed = clusterAtHub(machine.site).pools.contains {
                ($0.hosts + $0.spares).contains(machine.name)
            }
            if registered?.consumerCluster != nil, !isNamed { return "\(machine.name) is still claimed" }
        }
        return nil
    }

    private static let endingKinds =
        PivotBundle.movedKinds + [
            EdgeCluster.groupKind, ClusterRevision.groupKind, ClusterUpdate.groupKind, Node.groupKind,
        ]

    /// Returns the first thing that should have ended: an object that is being deleted, or one of a cluster that is
    /// gone.
    private func remains(at site: Int) -> String? {
        let cluster = sites[site].cluster
        let isGone = hub.get(EdgeCluster.self, namespace: Self.namespace, name: cluster) == nil
        for kind in Self.endingKinds {
            if let object = sites[site].plane.snapshot.list(kind).first(where: { $0.isDeleting || isGone }) {
                return "\(object.key) still exists at \(cluster)"
            }
            let left = hub.snapshot.list(kind).first { object in
                let owner =
                    object.label(WellKnown.clusterName) ?? object.spec["clusterName"]?.stringValue ?? object.name
                return owner == cluster && (object.isDeleting || isGone)
            }
            if let left { return "\(left.key) still exists at the hub" }
        }
        return nil
    }
}
