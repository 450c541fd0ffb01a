import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync

/// Backup and restore of the hub.
extension SimulatedWorld {
    mutating func backUp() {
        log("the hub is backed up")
        backup = (hub, now)
    }

    mutating func restore() {
        guard let backup else { return }
        log("the hub is lost, and restored from a backup that is \((now - backup.at).goNotation) old")
        stop(.hub)
        hub = hub.restored(from: backup.hub)
        write(RestoredStore.mutations(in: hub.snapshot, backedUpAt: backup.at))
        write(RestoredStore.statuses(in: hub.snapshot, now: now))
        observe(.restored)
        startHub()
    }

    /// Writes to the hub's store, bypassing the invariants.
    private mutating func write(_ mutations: [Mutation]) {
        for mutation in mutations {
            do { _ = try hub.perform(mutation, now: now) } catch { log("a restore mark failed: \(error.message)") }
        }
    }

    /// Whether the hub rejects an action because it would change a restored cluster whose site has not reported yet.
    func isRejected(_ action: UserAction, at site: Int) -> Bool {
        switch action {
        case .setVariable, .window, .approve, .approveRepair, .pause, .resume, .abort, .retry, .add, .remove, .replace,
            .standBy:
            clusterAtHub(site).isRestored || openUpdate(of: site)?.isRestored ?? false
        default: false
        }
    }

    /// If no site can report on a restored cluster, does what its wait advises: force-detaches the site, or removes
    /// `Annotation.restored`.
    mutating func releaseWithoutSite(_ site: Int) {
        let cluster = clusterAtHub(site)
        let canReport = clusterAtSite(site).map { $0.isAtSite || !cluster.isAtSite } ?? false
        guard cluster.isRestored, !canReport || isLost(site) else { return }
        let hasReachedSite = isLost(site) && sites[site].hosts.contains { machines[$0].disk.isMember }
        if cluster.isAtSite || hasReachedSite { return perform(.forceDetach, on: cluster.name) }
        log("a user lets the hub continue with \(cluster.name)")
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: cluster.name, now: now) {
            $0.annotations[Annotation.restored] = nil
        }
    }

    /// Whether hosts are members of a cluster that a restored hub may not know.
    func hasOutlivedHub(_ site: Int) -> Bool {
        backup != nil && sites[site].hosts.contains { !machines[$0].isLost && machines[$0].disk.isMember }
    }

    /// Applies a cluster again that was created after the backup. If the backup has a predecessor that was being
    /// deleted, removes its finalizers first.
    mutating func applyAgain(_ site: Int) {
        let name = sites[site].cluster
        guard hasOutlivedHub(site), let configured = configuration.clusters.first(where: { $0.name == name }) else {
            return
        }
        if var old = hub.get(EdgeCluster.self, namespace: Self.namespace, name: name) {
            guard old.isRestored, old.siteRunsSuccessor else { return }
            old.finalizers = []
            write([.update(Unstructured(old))])
        }
        log("a user applies \(name) again")
        var recreated = edgeCluster(configured)
        recreated.annotations[Annotation.restored] = "now"
        if let copy = clusterAtSite(site) { recreated.spec = copy.spec }
        hub.put(recreated, now: now)
    }

    /// Confirms a site's hosts to a restored hub as a user would, including hosts that were added after the backup.
    mutating func confirmHosts(of site: Int) {
        let cluster = clusterAtHub(site)
        // If the site is lost by now, its last report still names the hosts.
        let reported = cluster.restoreReport?.cluster
        guard cluster.isRestored, let siteCopy = clusterAtSite(site) ?? reported else { return }
        let named = siteCopy.pools.flatMap { $0.hosts + $0.spares }
        let hosts = named + siteCopy.pendingReset.filter { !named.contains($0) }
        let names = hosts.map { (siteCopy.isOfControlPlane($0) ? "control-plane/" : "edgehost/") + $0 }
            .joined(separator: ",")
        guard cluster.annotation(Annotation.restoredWith) != names else { return }
        log("a user confirms that \(hosts.joined(separator: ", ")) belong to \(sites[site].cluster)")
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
            $0.annotations[Annotation.restoredWith] = names
        }
    }
}
