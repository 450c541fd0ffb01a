import ClusterControllers
import ControlLoop
import CorbelAPI

/// The next step of an unfinished restore; ``ClusterRestoreReconciler`` has the table.
struct RestoreProgress {
    private let restore: ClusterRestore
    private let cluster: EdgeCluster
    private let scope: ClusterScope
    private let now: Timestamp

    init(_ restore: ClusterRestore, of cluster: EdgeCluster, _ scope: ClusterScope, now: Timestamp) {
        self.restore = restore
        self.cluster = cluster
        self.scope = scope
        self.now = now
    }

    /// A provider replaces a lost or revoked first host with one of another name.
    private var firstHost: String { cluster.firstHost(ofRestoreOn: restore.hostName) }

    func advance(_ decision: inout Decision) {
        if let failure { return end(.failed, failure, &decision) }
        if restore.phase == .preparing { return prepare(&decision) }
        guard let point = cluster.restoredFrom, point.id == restore.uid else { return takeOver(&decision) }
        if cluster.annotation(Annotation.awaitsRestore) != nil {
            var started = cluster
            started.annotations[Annotation.awaitsRestore] = nil
            decision.update(started, from: cluster)
            return
        }
        // Hosts that have been reset no longer run the former cluster, and need no fencing.
        let added = cluster.awaitingReset.intersection(restore.lostHosts).subtracting(point.lostHosts)
        var changed = cluster
        if !added.isEmpty { changed.restoredFrom?.lostHosts = (point.lostHosts + added).sorted() }
        if point.awaitsPreparation, let report = (scope.find(firstHost) as EdgeHost?)?.restorePreparation,
            report.id == restore.uid
        {
            guard report.phase != .failed else {
                return end(.failed, "\(firstHost) cannot restore the snapshot: \(report.message)", &decision)
            }
            changed.restoredFrom?.awaitsPreparation = report.phase != .prepared
        }
        decision.updateStatus(changed, from: cluster)
        follow(&decision)
    }

    /// Why the restore cannot continue.
    private var failure: String? {
        if cluster.isDeleting { return "the cluster is being deleted" }
        if cluster.isMoving { return "the cluster is moving between hubs" }
        // The restore may have ended, or have been cancelled, after the backup.
        if cluster.isRestored { return "the hub was restored from a backup" }
        let later = scope.snapshot.list(ClusterRestore.self, namespace: restore.namespace).first {
            $0.clusterName == cluster.name && restore.precedes($0) && ($0.point != nil || restore.point == nil)
        }
        if let later { return "the restore \(later.name) has taken its place" }
        let isDetached = restore.phase == .provisioning && cluster.restoredFrom?.id != restore.uid
        return isDetached ? "the restored site was force-detached" : nil
    }

    // MARK: Preparing

    private func prepare(_ decision: inout Decision) {
        let snapshot: EtcdSnapshot? = scope.find(restore.snapshotName)
        let revision: ClusterRevision? = snapshot?.clusterRevision.flatMap { scope.find($0) }
        let problems = RestoreValidation.problems(of: restore, cluster: cluster, snapshot: snapshot, revision: revision)
        guard let snapshot, let revision, problems.isEmpty else {
            return block(problems.map(\.description).joined(separator: "; "), until: "this is corrected", &decision)
        }
        guard (scope.find(restore.keySecretName) as Secret?)?.encodedData[SnapshotKeyEntry.identity] != nil else {
            let problem = "there is no Secret \(restore.keySecretName) with the entry \(SnapshotKeyEntry.identity)"
            return block(problem, until: "it exists, with the snapshot's private key", &decision)
        }
        var next = restore
        next.request = request(for: revision)
        if needsMachine {
            next.phase = .resetting
            next.point = point(of: snapshot, revision)
            next.point?.awaitsPreparation = true
            return write(next, waiting: nil, &decision)
        }
        guard let host: EdgeHost = scope.find(restore.hostName), host.consumerCluster == cluster.name, !host.isRevoked
        else {
            let problem = "the cluster has not claimed \(restore.hostName), or it is revoked"
            return block(problem, until: "the host is registered, approved and free", &decision)
        }
        guard !restore.restoresVolumes || host.agent?.has(.volumeBackups) == true else {
            return block("the agent of \(host.name) cannot restore volumes", until: "it is updated", &decision)
        }
        let report = host.restorePreparation.flatMap { $0.id == restore.uid ? $0 : nil }
        switch report?.phase {
        case .failed?:
            let message = "\(host.name) cannot restore the snapshot, and no host was reset: \(report?.message ?? "")"
            end(.failed, message, &decision)
        case .prepared?:
            next.phase = .resetting
            next.point = point(of: snapshot, revision)
            write(next, waiting: nil, &decision)
        case .preparing?, nil: write(next, waiting: preparationWait(of: host, report), &decision)
        }
    }

    /// Whether no machine of the control plane is left. The hub creates one only for a cluster that it owns, so it
    /// takes the cluster back before the snapshot is tested.
    private var needsMachine: Bool {
        guard let pool = cluster.controlPlanePool, pool.isProvisioned else { return false }
        return pool.activeHosts.allSatisfy { restore.lostHosts.contains($0) || (scope.find($0) as EdgeHost?) == nil }
    }

    private func request(for revision: ClusterRevision) -> RestoreRequest {
        RestoreRequest {
            $0.id = restore.uid
            $0.clusterName = cluster.name
            $0.snapshotName = restore.snapshotName
            $0.keySecret = restore.keySecretName
            $0.target = revision.forPool(.controlPlane).hostState
            $0.restoresVolumes = restore.restoresVolumes
        }
    }

    private func point(of snapshot: EtcdSnapshot, _ revision: ClusterRevision) -> RestorePoint {
        RestorePoint {
            $0.restoreName = restore.name
            $0.id = restore.uid
            $0.snapshotName = snapshot.name
            $0.snapshotTime = snapshot.time
            $0.revision = revision.name
            $0.hostName = restore.hostName
        }
    }

    private func block(_ problem: String, until remedy: String, _ decision: inout Decision) {
        let wait = Wait(.restoreBlocked, problem, on: restore.key, unblockedBy: remedy + cancellation)
        write(restore, waiting: wait, &decision)
    }

    private func preparationWait(of host: EdgeHost, _ report: RestorePreparation?) -> Wait {
        var message = "\(host.name) has not started to prepare the snapshot"
        if let report {
            message = "\(host.name) is preparing the snapshot" + (report.message.isEmpty ? "" : ": \(report.message)")
        }
        if host.condition(.reachable)?.status == .isFalse { message = "\(host.name) is unreachable" }
        return Wait(
            .preparingRestore, message, on: host.key,
            unblockedBy: "\(host.name) has restored the snapshot into a scratch directory" + cancellation)
    }

    private var cancellation: String {
        "; `corbel delete clusterrestore \(restore.name) -n \(restore.namespace)` cancels the restore"
    }

    // MARK: Resetting and provisioning

    private func takeOver(_ decision: inout Decision) {
        guard var point = restore.point else { return }
        point.lostHosts = restore.lostHosts.sorted()
        ForceDetach(cluster, scope, restoring: point).run(&decision, now: now)
    }

    private func follow(_ decision: inout Decision) {
        var next = restore
        let awaited = cluster.awaitingReset.subtracting(restore.lostHosts).sorted()
        if restore.phase == .resetting, !cluster.isAtSite, !awaited.isEmpty {
            return write(next, waiting: resetWait(for: awaited), &decision)
        }
        let hosts = cluster.scaled(cluster.acceptedPools).flatMap(\.activeHosts)
        let expected = Set(hosts).subtracting(restore.lostHosts).subtracting(cluster.revokedHosts).count
        if cluster.isAtSite, cluster.pivot?.awaitsSite != true, cluster.readyHosts >= expected {
            return end(.completed, "", &decision)
        }
        next.phase = .provisioning
        if cluster.isAtSite { next.request = nil }
        write(next, waiting: provisioningWait(expecting: expected), &decision)
    }

    private func resetWait(for hosts: [String]) -> Wait {
        Wait(
            .hostResetting, "these hosts are being reset: \(hosts.joined(separator: ", "))", on: cluster.key,
            unblockedBy: "each has reported its reset, or is declared lost with " + lostCommand)
    }

    private func provisioningWait(expecting hosts: Int) -> Wait {
        guard cluster.isAtSite else {
            return Wait(
                .restoringCluster, "\(firstHost) is starting the cluster from the snapshot", on: cluster.key,
                unblockedBy: "the cluster has moved to its site; if \(firstHost) is lost, run " + lostCommand)
        }
        return Wait(
            .restoringCluster, "\(cluster.readyHosts) of \(hosts) hosts are ready", on: cluster.key,
            unblockedBy: "each host is ready, or is declared lost with " + lostCommand)
    }

    private var lostCommand: String { "`corbel cluster restore \(cluster.name) -n \(cluster.namespace) --lost HOST`" }

    // MARK: Status

    private func end(_ phase: ClusterRestore.Phase, _ message: String, _ decision: inout Decision) {
        var ended = restore
        ended.phase = phase
        ended.message = message
        ended.request = nil
        ended.completedAt = now
        write(ended, waiting: nil, &decision)
        let text = "the restore from \(restore.snapshotName) has " + (phase == .failed ? "failed: " : "completed")
        decision.recordEvent(
            EventDraft(
                about: cluster, phase == .failed ? .warning : .normal, reason: "Restore\(phase.rawValue)",
                message: text + message))
    }

    private func write(_ changed: ClusterRestore, waiting wait: Wait?, _ decision: inout Decision) {
        var written = changed
        let waits = wait.map { [$0] } ?? []
        written.setWaits(waits, by: EdgeCluster.hubWaitAuthor, now: now)
        decision.updateStatus(written, from: restore)
        decision.wait(waits)
    }
}
