import ControlLoop
import CorbelAPI
import ClusterControllers

/// A hub that is lost, and continues from its backup.
extension SimulatedWorld {
    mutating func backUp() {
        tell("the hub is backed up")
        backup = (hub, now)
    }

    mutating func restore() {
        guard let backup else { return }
        tell("the hub is lost, and restored from a backup that is \(now - backup.at) old")
        stop(.hub)
        hub = hub.restored(from: backup.hub)
        write(RestoredStore.mutations(in: hub.snapshot, backedUpAt: backup.at))
        write(RestoredStore.statuses(in: hub.snapshot, now: now))
        observe(.restored)
        startHub()
    }

    /// Writes to the restored store, before anything else does.
    private mutating func write(_ mutations: [Mutation]) {
        for intent in mutations {
            do { _ = try hub.perform(intent, now: now) } catch { tell("a restore mark failed: \(error.message)") }
        }
    }

    /// Whether the hub's API server refuses an action, because it would change a cluster that the restored hub
    /// has yet to hear from.
    func isRefused(_ act: UserAction, at site: Int) -> Bool {
        switch act {
        case .setVariable, .window, .approve, .pause, .resume, .abort, .retry, .add, .remove, .replace, .standBy:
            clusterAtHub(site).isRestored || openUpdate(of: site)?.isRestored ?? false
        default: false
        }
    }

    /// Has users who know that no site can report about a restored cluster do what its wait says.
    mutating func releaseWithoutSite(_ site: Int) {
        let cluster = clusterAtHub(site)
        let canReport = clusterAtSite(site).map { $0.isAtSite || !cluster.isAtSite } ?? false
        guard cluster.isRestored, !canReport || isLost(site) else { return }
        let hasReachedSite = isLost(site) && sites[site].hosts.contains { machines[$0].disk.isMember }
        if cluster.isAtSite || hasReachedSite { return perform(.reclaim, on: cluster.name) }
        tell("a user lets the hub continue with \(cluster.name)")
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: cluster.name, now: now) {
            $0.annotations[Annotation.restored] = nil
        }
    }

    /// Whether hosts serve a cluster that a restored hub may not know.
    func hasOutlivedHub(_ site: Int) -> Bool {
        backup != nil && sites[site].hosts.contains { !machines[$0].isLost && machines[$0].disk.isMember }
    }

    /// Has users apply a cluster again that they created after the backup, also if the backup has a predecessor that
    /// was being deleted.
    mutating func applyAgain(_ site: Int) {
        let name = sites[site].cluster
        guard hasOutlivedHub(site), let configured = configuration.clusters.first(where: { $0.name == name }) else {
            return
        }
        if var old = hub.get(EdgeCluster.self, namespace: Self.namespace, name: name) {
            let waits = (old.json["status", "waits"]?.arrayValue ?? []).compactMap { $0["message"]?.stringValue }
            guard old.isRestored, waits.contains(where: { $0.hasSuffix("that was created later") }) else { return }
            old.finalizers = []
            write([.update(Unstructured(old))])
        }
        tell("a user applies \(name) again")
        var made = edgeCluster(configured)
        made.annotations[Annotation.restored] = "now"
        if let spec = clusterAtSite(site)?.json["spec"] { made.json["spec"] = spec }
        hub.put(made, now: now)
    }

    /// Names the hosts of a site to the hub, as a user who knows them, including those added after the backup.
    mutating func confirmHosts(of site: Int) {
        let cluster = clusterAtHub(site)
        // The site may be lost by now, but the wait names the hosts that it has reported.
        let reported = cluster.json["status", "pivot", "site", "cluster"].map { EdgeCluster(json: $0) }
        guard cluster.isRestored, let held = clusterAtSite(site) ?? reported else { return }
        let named = held.pools.flatMap { $0.hosts + $0.spares }
        let hosts = named + (held.json["status", "handedBack"]?.stringList ?? []).filter { !named.contains($0) }
        let names = hosts.map { (held.isOfControlPlane($0) ? "control-plane/" : "edgehost/") + $0 }
            .joined(separator: ",")
        guard cluster.annotation(Annotation.restoredWith) != names else { return }
        tell("a user confirms that \(hosts.joined(separator: ", ")) belong to \(sites[site].cluster)")
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: sites[site].cluster, now: now) {
            $0.annotations[Annotation.restoredWith] = names
        }
    }
}
