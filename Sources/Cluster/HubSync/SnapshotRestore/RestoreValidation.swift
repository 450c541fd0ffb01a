import ClusterControllers
public import CorbelAPI

/// The rules that a ClusterRestore has to meet before it changes its cluster. The plan, admission and the reconciler
/// all apply them.
public enum RestoreValidation {
    /// Returns why a restore cannot start.
    ///
    /// - Parameters:
    ///   - snapshot: The snapshot that the restore names; `nil` if it does not exist.
    ///   - revision: The revision that the snapshot names; `nil` if it does not exist.
    public static func problems(
        of restore: ClusterRestore, cluster: EdgeCluster, snapshot: EtcdSnapshot?, revision: ClusterRevision?
    ) -> [FieldError] {
        let found = [
            ("spec.clusterName", cluster.name, problem(of: cluster)),
            ("spec.snapshotName", restore.snapshotName, problem(of: snapshot, revision, for: restore)),
            ("spec.hostName", restore.hostName, problem(ofHostOf: restore, in: cluster)),
        ]
        var problems: [FieldError] = found.compactMap { field, value, problem in
            problem.map { .invalid(field, .string(value), $0) }
        }
        if restore.restoresVolumes, let revision, revision.settings.backup.volumes == nil {
            let detail = "the cluster had no spec.backup.volumes when the snapshot was taken; choose a later snapshot"
            problems.append(.invalid("spec.volumes", true, detail))
        }
        if restore.restoresVolumes, cluster.currentBackup.volumes == nil {
            problems.append(.invalid("spec.volumes", true, "needs spec.backup.volumes of the cluster, in effect"))
        }
        return problems
    }

    private static func problem(of cluster: EdgeCluster) -> String? {
        if cluster.isDeleting { return "the cluster is being deleted" }
        if cluster.isMoving { return "the cluster is moving between hubs, or has left this one" }
        if cluster.isPaused { return "the cluster is paused; set its spec.paused to false" }
        guard cluster.isRestored else { return nil }
        return "the hub was restored from a backup, and the site has not reported since; if it cannot, run "
            + "`corbel cluster force-detach \(cluster.name) -n \(cluster.namespace)` first"
    }

    private static func problem(
        of snapshot: EtcdSnapshot?, _ revision: ClusterRevision?, for restore: ClusterRestore
    ) -> String? {
        guard let snapshot, snapshot.clusterName == restore.clusterName, !snapshot.isDeleting else {
            return "must be an EtcdSnapshot of \(restore.clusterName); `corbel snapshot list` shows them"
        }
        if snapshot.phase == .pending { return "the snapshot has not been taken yet" }
        if snapshot.phase == .lost { return "the hub has lost the archive; pass a copy of it with --from" }
        guard snapshot.isRestorable(on: restore.hostName) else {
            return "the snapshot is only on \(snapshot.takenBy ?? "its host"), so the cluster has to start there"
        }
        guard revision?.clusterName != restore.clusterName else { return nil }
        return "the hub does not have the snapshot's ClusterRevision \(snapshot.clusterRevision ?? ""); choose "
            + "another snapshot, or, if it is of an earlier cluster with this name, delete this cluster first"
            + ", which loses all its data"
    }

    private static func problem(ofHostOf restore: ClusterRestore, in cluster: EdgeCluster) -> String? {
        let active = (cluster.controlPlanePool?.activeHosts ?? []).filter { $0 != cluster.controlPlanePool?.witness }
        guard active.contains(restore.hostName) else {
            return "must be an active host of the control plane: \(active.joined(separator: ", "))"
        }
        let isReplaced =
            cluster.controlPlanePool?.isProvisioned == true
            && cluster.instances.allSatisfy {
                !active.contains($0.host) || $0.publicKeyDigest == nil || restore.lostHosts.contains($0.host)
            }
        if restore.lostHosts.contains(restore.hostName), !isReplaced { return "must not be in spec.lostHosts" }
        return cluster.hostsInMaintenance[restore.hostName] == nil ? nil : "the host must not be in maintenance"
    }
}

extension EtcdSnapshot {
    /// Whether a host can get the archive: it is stored off its host, or that host has it.
    public func isRestorable(on host: String) -> Bool {
        isRestorable || self.phase == .taken && self.takenBy == host && !isDeleting
    }
}
