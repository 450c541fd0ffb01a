import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync
import Revisions

/// Kubernetes at the site, the link, and the pivot's importer.
extension SimulatedWorld {
    private static let kubernetesInterval = Duration.seconds(5)
    private static let linkInterval = Duration.seconds(5)
    /// How long after a kubelet's last heartbeat its Node becomes Unknown.
    private static let nodeGracePeriod = Duration.seconds(40)

    // MARK: Kubernetes

    mutating func stepKubernetes(at site: Int) {
        let prompt: Duration = sites[site].workloadsIdleAt == nil ? .milliseconds(400) : .seconds(1)
        schedule(.kubernetes(site: site), in: timeline?.isTimed == true ? prompt : Self.kubernetesInterval)
        sites[site].etcd = settledEtcd(of: site)
        for host in sites[site].hosts where machines[host].downSince != nil && isAvailable(host) {
            machines[host].downSince = nil
            timeline?.record(.up, of: host, at: now)
        }
        guard isUp(site: site) else { return countWorkloads(at: site) }
        for host in sites[site].hosts { stepKubelet(host) }
        runWorkloads(at: site)
        countWorkloads(at: site)
        publishJoinMaterial(at: site)
    }

    /// Returns the site's etcd after its members have agreed on a leader.
    private func settledEtcd(of site: Int) -> SimulatedEtcd {
        var etcd = sites[site].etcd
        etcd.electLeader { memberIsAlive($0) }
        etcd.adjustRoles { memberIsAlive($0) }
        return etcd
    }

    private mutating func stepKubelet(_ host: Int) {
        let isReachable = kubeletIsReachable(host)
        let isHealthy = isReachable && kubeletIsHealthy(host)
        if isHealthy {
            machines[host].lastNodeHeartbeat = now
            rotateKubeletCertificate(of: host)
        }
        let site = machines[host].site
        let present = sites[site].apiServer.get(Node.self, name: machines[host].name)
        // The CNI pods are deleted with the Node.
        if present == nil { machines[host].networkedBoot = nil }
        guard let ready = readiness(of: host, isHealthy: isHealthy, isReachable: isReachable),
            present != nil || isHealthy
        else { return }
        // The CNI pods use the host's network, and take one step to start.
        if isHealthy, !machines[host].hasPodNetwork, hasNetworkLayer(site) {
            machines[host].networkedBoot = machines[host].boots
        }
        let isNewBoot = isReachable && machines[host].reportedBoot != machines[host].boots
        let previous = present?.condition(.ready)
        guard isNewBoot || previous?.status != ready.status || previous?.message != ready.message else { return }
        var node = present ?? registeredNode(host)
        if isReachable {
            node.json["status", "nodeInfo", "bootID"] = .string(bootID(of: host))
            machines[host].reportedBoot = machines[host].boots
        }
        node.set(ready, now: now)
        sites[site].apiServer.put(node, now: now)
    }

    /// Returns the Ready condition of a node; `nil` if there is nothing new to report.
    private func readiness(of host: Int, isHealthy: Bool, isReachable: Bool) -> Condition? {
        if isHealthy, !machines[host].hasPodNetwork {
            return Condition(.ready, .isFalse, reason: "KubeletNotReady", message: "reason:NetworkPluginNotReady")
        }
        if isReachable {
            return Condition(.ready, .init(isHealthy), reason: isHealthy ? "KubeletReady" : "KubeletDown")
        }
        let hasTimedOut = now - machines[host].lastNodeHeartbeat >= Self.nodeGracePeriod
        let message = "Kubelet stopped posting node status."
        return hasTimedOut ? Condition(.ready, .unknown, reason: "NodeStatusUnknown", message: message) : nil
    }

    /// Whether the CNI layer is installed; `true` if the revision has none.
    private func hasNetworkLayer(_ site: Int) -> Bool {
        let (server, cluster) = (sites[site].apiServer, sites[site].cluster)
        let head = server.get(Cluster.self, namespace: Self.namespace, name: cluster)
        guard let name = head?.annotation(Annotation.revision),
            let revision = server.get(ClusterRevision.self, namespace: Self.namespace, name: name)
        else { return false }
        return revision.layers.filter { $0.type == .cni }.flatMap(\.manifests).allSatisfy { manifest in
            manifest.isHook || server.snapshot.list(manifest.groupKind).contains { $0.name == manifest.name }
        }
    }

    /// Publishes what further hosts need to join, as the leader's agent does.
    private mutating func publishJoinMaterial(at site: Int) {
        let cluster = sites[site].cluster
        let name = ObjectName.joinSecret(cluster)
        guard leader(of: site) != nil, clusterAtSite(site) != nil,
            sites[site].apiServer.get(Secret.self, namespace: Self.namespace, name: name) == nil
        else { return }
        var secret = Secret(namespace: Self.namespace, name: name)
        secret.labels = [WellKnown.clusterName: cluster]
        secret.type = clusterSecretType
        let material = JSONValue.string(Base64.encode(Array("token".utf8)))
        for role in HostPool.Role.allCases { secret.json["data", role.rawValue] = material }
        sites[site].apiServer.put(secret, now: now)
    }

    // MARK: Link and pivot

    mutating func stepLink(to site: Int) {
        schedule(.link(site: site), in: Self.linkInterval)
        if site == 0 { checkHeartbeats() }
        if configuration.hasProvider { stepProvider() }
        observe(.timePassed(site: site))
        guard linkIsUp(to: site), isUp(site: site) else { return }
        importPivot(to: site)
        guard let leader = leader(of: site), !isCutOffAtSite(leader), !isCutOffFromHub(leader),
            mayReport(leader, for: site)
        else { return }
        for _ in 0..<4 {
            let position = SimulatedSite.LinkPosition(hub: hub, site: sites[site].apiServer)
            if position == sites[site].linkIsIdleAt { return }
            let exchange = LinkExchange(between: hub.snapshot, and: sites[site].apiServer.snapshot)
            let isSiteUpdated = write(exchange.down, of: exchange, to: .site(site))
            guard write(exchange.up, of: exchange, to: .hub), isSiteUpdated else { return }
            if exchange.down.isEmpty, exchange.up.isEmpty { sites[site].linkIsIdleAt = position }
            if exchange.down.isEmpty { return }
        }
    }

    /// Whether the hub accepts what a host reports for its site.
    func mayReport(_ host: Int, for site: Int) -> Bool {
        let (cluster, name) = (clusterAtHub(site), machines[host].name)
        let registered = hub.get(EdgeHost.self, namespace: Self.namespace, name: name)
        guard let registered, !registered.isRevoked, registered.consumerCluster == cluster.name else { return false }
        return cluster.isRestored ? cluster.mayReport(name) : cluster.isOfControlPlane(name)
    }

    /// Performs `mutations` in order. After an error, continues with `LinkExchange.remaining`. Returns whether every
    /// write succeeded.
    private mutating func write(_ mutations: [Mutation], of exchange: LinkExchange, to server: APIServerID) -> Bool {
        var (pending, succeeded) = (mutations[...], true)
        while let mutation = pending.popFirst() {
            do {
                _ = try perform(mutation, on: server, "link")
            } catch {
                trace.mix(2)
                succeeded = false
                pending = exchange.remaining(of: pending, after: error, to: mutation)
            }
        }
        return succeeded
    }

    /// Runs one step of the import, as the agent of a control-plane host does.
    private mutating func importPivot(to site: Int) {
        let cluster = clusterAtHub(site)
        guard let status = PivotStatus(of: cluster) else {
            sites[site].isPivoting = false
            return
        }
        sites[site].isPivoting = status.isUnderWay
        guard status.awaitsSite else { return }
        let bundle = PivotBundle(of: cluster, in: hub.snapshot)
        guard let pivot = PivotImport(bundle: bundle, cluster: cluster, site: sites[site].apiServer.snapshot) else {
            return
        }
        switch pivot.next {
        case .write(let mutations):
            for mutation in mutations {
                do { _ = try perform(mutation, on: .site(site), "pivot") } catch { return trace.mix(3) }
            }
        case .report(let digest): report(of: cluster) { try $0.recordImport(digest: digest, epoch: $0.epoch) }
        case .reportRelease: report(of: cluster) { try $0.recordRelease(epoch: $0.epoch) }
        case .wait, .finished: break
        }
    }

    private mutating func report(of cluster: EdgeCluster, _ body: (inout PivotStatus) throws -> Void) {
        guard var status = PivotStatus(of: cluster) else { return }
        do { try body(&status) } catch { return }
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: cluster.name, now: now) { $0.pivot = status }
    }
}
