import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
import HubSync

/// Convergence. A world has converged when every cluster is healthy and runs its desired revision on its desired hosts,
/// released hosts are free, and no deletion is pending.
extension SimulatedWorld {
    var hasConverged: Bool { openRollout == nil && sites.indices.allSatisfy { blocker(at: $0) == nil } }

    /// Whether an object exists that should have been deleted.
    var hasLeftovers: Bool { sites.indices.contains { leftover(at: $0) != nil } }

    /// Why the world has not converged, in human-readable form.
    var convergenceBlockers: [String] {
        let waits = (openRollout?.waits ?? []).map { "the fleet rollout: \($0.message)" }
        return waits
            + sites.indices.flatMap { site -> [String] in
                guard let reason = blocker(at: site) else { return [] }
                let clusters = [clusterAtHub(site), clusterAtSite(site)].compactMap(\.self)
                let details = [leftover(at: site)].compactMap(\.self) + clusters.flatMap(\.waits).map { $0.message }
                return ["\(sites[site].cluster): \(reason)"] + details.filter { $0 != reason }
            }
    }

    /// Whether a cluster is being deleted, or gone. Its site may know that while a restored hub does not.
    func isBeingDeleted(_ site: Int) -> Bool {
        if clusterAtSite(site)?.annotation(Annotation.deleting) != nil { return true }
        return hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)?.isDeleting ?? true
    }

    /// Returns the first reason why a cluster has not converged.
    private func blocker(at site: Int) -> String? {
        if sites[site].awaitsRecreation { return "a user is about to create it again" }
        if sites[site].retriesAt > now { return "a user is about to retry a request that the hub did not take" }
        let cluster = hub.get(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster)
        guard let cluster else { return releaseBlocker(of: Array(sites[site].hosts)) ?? leftover(at: site) }
        if cluster.isRestored { return "the restored hub has not taken the cluster over" }
        if let restore = incompleteRestore(of: site) { return "\(restore.name) is \(restore.phase.rawValue)" }
        if cluster.phase != .running { return "the cluster is \(cluster.phase.rawValue)" }
        let level = cluster.health?.level ?? .unknown
        if level != .green { return "its health is \(level.rawValue)" }
        if let update = openUpdate(of: site) { return "\(update.name) is \(update.phase.rawValue)" }
        if let reason = podBlocker(at: site) { return reason }
        let wanted = Set(cluster.scaled(cluster.pools).flatMap { $0.hosts.prefix($0.replicas) })
        let members = sites[site].hosts.filter { wanted.contains(machines[$0].name) }
        if members.count < wanted.count { return "its pools name unknown hosts" }
        return hostBlocker(members, of: cluster)
            ?? releaseBlocker(of: sites[site].hosts.filter { !wanted.contains(machines[$0].name) })
            ?? leftover(at: site)
    }

    private func hostBlocker(_ hosts: [Int], of cluster: EdgeCluster) -> String? {
        let digest = SimulatedProfiles.digest(
            ofSystem: cluster.variables["os"]?.stringValue ?? SimulatedProfiles.firstSystem)
        let kubernetes = cluster.variables["kubernetes"]?.stringValue ?? SimulatedProfiles.firstKubernetes
        for host in hosts {
            if !isAvailable(host) { return "\(machines[host].name) is unavailable" }
            if machines[host].digest != digest { return "\(machines[host].name) runs another system" }
            // Read the disk: after a power cut, the reported status may be stale.
            let end = min(machines[host].disk.certificatesExpiry, machines[host].disk.kubeletCertificateExpiry)
            if end < now + Self.expiryMargin { return "certificates of \(machines[host].name) are about to expire" }
            let server = sites[machines[host].site].apiServer
            let machine = server.snapshot[machines[host].key].map { HostMachine(json: $0.json) }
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

    /// Whether a host has its cluster's desired settings. Settings have no version, so they are read from the revision
    /// that the host runs.
    private func hasSettings(_ machine: HostMachine?, of cluster: EdgeCluster) -> Bool {
        let wanted = SimulatedProfiles.settings(of: cluster)
        guard !wanted.isEmpty, let machine, let running = machine.running else { return true }
        let revision = hub.get(ClusterRevision.self, namespace: Self.namespace, name: running.revision)
        return revision.map { SimulatedProfiles.settings(of: $0) == wanted } ?? true
    }

    private func podBlocker(at site: Int) -> String? {
        let snapshot = sites[site].apiServer.snapshot
        if let node = snapshot.list(Node.self).first(where: \.isUnschedulable) { return "\(node.name) is cordoned" }
        if let request = snapshot.list(HostMachine.self).flatMap({ $0.disruptions }).first(where: {
            $0.phase != .failed
        }) {
            return request.summary
        }
        if let pod = snapshot.list(Pod.self).first(where: { !$0.isReady }) { return "the pod \(pod.name) is not ready" }
        let incomplete = snapshot.list(Deployment.self).first { $0.readyReplicas != $0.replicas }
        return incomplete.map { "\($0.name) lacks pods" }
    }

    // MARK: Leftovers

    /// Returns the first trace of cluster membership on `hosts`, which should be free.
    private func releaseBlocker(of hosts: [Int]) -> String? {
        for host in hosts {
            let machine = machines[host]
            let site = sites[machine.site]
            if !machine.isLost, machine.disk.isMember || machine.disk.hasDatastoreMember {
                return "\(machine.name) has not been reset"
            }
            if (site.etcd.members + site.etcd.learners).contains(host) {
                return "etcd still has the member of \(machine.name)"
            }
            if site.apiServer.get(Node.self, name: machine.name) != nil {
                return "the node \(machine.name) still exists"
            }
            for (server, name) in [(site.apiServer, "its site"), (hub, "the hub")] {
                if server.snapshot[machine.key] != nil || server.snapshot[machine.resetKey] != nil {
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

    private static let deletedKinds =
        PivotBundle.movedKinds + [
            EdgeCluster.groupKind, ClusterRevision.groupKind, ClusterUpdate.groupKind, Node.groupKind,
        ]

    /// Describes the first object that is being deleted or belongs to a deleted cluster.
    private func leftover(at site: Int) -> String? {
        let cluster = sites[site].cluster
        let isGone = hub.get(EdgeCluster.self, namespace: Self.namespace, name: cluster) == nil
        for kind in Self.deletedKinds {
            if let object = sites[site].apiServer.snapshot.list(kind).first(where: { $0.isDeleting || isGone }) {
                return "\(object.key) still exists at \(cluster)"
            }
            let left = hub.snapshot.list(kind).first { $0.parentClusterName == cluster && ($0.isDeleting || isGone) }
            if let left { return "\(left.key) still exists at the hub" }
        }
        return nil
    }
}

extension Unstructured {
    /// The name of the cluster that an object of any kind belongs to.
    var parentClusterName: String { label(WellKnown.clusterName) ?? spec["clusterName"]?.stringValue ?? name }
}
