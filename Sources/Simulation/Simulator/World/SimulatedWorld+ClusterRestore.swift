import ControlLoop
import CorbelAPI

/// Restores of a cluster from a snapshot. A snapshot has no data here, so the restored etcd starts empty.
extension SimulatedWorld {
    /// Requests a restore on the same hosts, from a snapshot of the revision that the cluster runs.
    mutating func restoreCluster(at site: Int) {
        let cluster = clusterAtHub(site)
        guard let revision = cluster.currentRevision, let host = cluster.controlPlanePool?.activeHosts.first else {
            return
        }
        log("a user restores \(cluster.name) from a snapshot")
        let name = ObjectName.snapshot("epoch-\(cluster.epoch)", of: cluster.name)
        var snapshot = EtcdSnapshot(namespace: Self.namespace, name: name)
        snapshot.clusterName = cluster.name
        snapshot.phase = .stored
        snapshot.clusterRevision = revision
        hub.put(snapshot, now: now)
        var key = Secret(namespace: Self.namespace, name: name)
        key.encodedData = [SnapshotKeyEntry.identity: Base64.encode(Array("key".utf8))]
        hub.put(key, now: now)
        var restore = ClusterRestore(namespace: Self.namespace, name: name)
        restore.clusterName = cluster.name
        restore.snapshotName = name
        restore.hostName = host
        let existing = Set(provider.instances.map(\.name))
        restore.lostHosts = cluster.instances.filter { !existing.contains($0.name) }.map { $0.host }
        restore.keySecret = name
        hub.put(restore, now: now)
    }

    /// Reports that a host has prepared the restore that the hub requests of it, if any.
    mutating func prepareRestore(on host: Int) {
        let name = machines[host].name
        guard let stored = hub.get(EdgeHost.self, namespace: Self.namespace, name: name),
            let request = stored.restoreRequest, stored.restorePreparation?.id != request.id
        else { return }
        let report = RestorePreparation {
            $0.id = request.id
            $0.phase = .prepared
        }
        hub.change(EdgeHost.self, namespace: Self.namespace, name: name, now: now) { $0.restorePreparation = report }
    }

    /// The first restore of a cluster that has not completed.
    func incompleteRestore(of site: Int) -> ClusterRestore? {
        hub.snapshot.list(ClusterRestore.self).first { $0.clusterName == sites[site].cluster && $0.phase != .completed }
    }
}
