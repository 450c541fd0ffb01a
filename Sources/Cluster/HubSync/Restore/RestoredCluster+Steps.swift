import ClusterControllers
import ControlLoop
import CorbelAPI

// The writes of each `RestoredCluster.Step`.
extension RestoredCluster {
    func run(_ step: Step, _ decision: inout Decision) {
        switch step {
        case .wait: break
        case .importObject(let object): importObject(object, &decision)
        case .adoptSpec(let adopted): decision.update(adopted, from: cluster)
        case .claimHosts: for host in hostsToClaim { decision.claim(host, in: scope.snapshot) }
        case .abortPivot: abortPivot(&decision)
        // The hub must not reconcile what the site runs. `PivotReconciler` deletes the paused objects later.
        case .pauseCluster(let copy): decision.setPaused(true, of: copy)
        case .adoptStatus(let site): decision.updateStatus(adoptingStatus(of: site), from: cluster)
        case .assumeSiteOwns: decision.updateStatus(ownedByLostSite, from: cluster)
        case .delete: decision.delete(cluster)
        case .supersede(let updates): for update in updates { supersede(update, &decision) }
        case .finish: decision.update(cluster.withoutRestoreAnnotations, from: cluster)
        }
    }

    /// Creates or updates an object from the site's report. A compromised host can report anything, so only revisions
    /// and updates of this cluster are accepted.
    private func importObject(_ object: Unstructured, _ decision: inout Decision) {
        guard object.namespace == cluster.namespace else { return }
        if object.hasKind(ClusterRevision.groupKind) { importRevision(ClusterRevision(object), &decision) }
        if object.hasKind(ClusterUpdate.groupKind) { importUpdate(ClusterUpdate(object), &decision) }
    }

    private func importRevision(_ revision: ClusterRevision, _ decision: inout Decision) {
        guard revision.clusterName == cluster.name, scope.snapshot[revision.key] == nil else { return }
        var imported = revision
        imported.ownerReferences = [OwnerReference(to: cluster, isController: true)]
        // The hub would sign a revision that has no signature, whereas it rejects an empty signature.
        imported.signature = revision.signature ?? ""
        decision.create(imported)
    }

    private func importUpdate(_ update: ClusterUpdate, _ decision: inout Decision) {
        guard update.clusterName == cluster.name else { return }
        var imported = update
        imported.annotations[Annotation.restored] = cluster.annotation(Annotation.restored)
        guard let present = scope.snapshot[update.key] else {
            imported.ownerReferences = [OwnerReference(to: cluster, isController: true)]
            return decision.create(imported)
        }
        var changed = present
        changed.spec = imported.spec
        changed.annotations = imported.annotations
        decision.update(changed, from: present)
    }

    /// Aborts any pivot that has not committed, including one that started after the backup.
    ///
    /// During a pivot, hosts report to the objects that the site has imported, and they may have been reset since.
    /// Their status in the backup is therefore dropped, and the next pivot waits until they have reported again.
    private func abortPivot(_ decision: inout Decision) {
        // A deleted HostMachine keeps its status, which alone shows that the host needs a reset.
        for host in scope.hostMachines where !host.isDeleting {
            var cleared = host
            cleared.removeStatus()
            decision.updateStatus(cleared, from: host)
        }
        if let copy = scope.cluster, copy.isPaused { decision.setPaused(false, of: copy) }
        let aborted = cluster.owner == .site ? cluster.withoutSite(epoch: fencingEpoch) : withAbortedPivot
        decision.updateStatus(aborted, from: cluster)
    }

    private var fencingEpoch: Int {
        FencingEpoch.after(backedUp: max(cluster.epoch, cluster.pivot?.epoch ?? 0), now: now)
    }

    private var withAbortedPivot: EdgeCluster {
        var aborted = cluster
        aborted.pivot = .abortedByLoss(epoch: fencingEpoch)
        return aborted
    }

    /// The cluster as ``ForceDetach`` expects it. The site may have become the owner after the backup.
    private var ownedByLostSite: EdgeCluster {
        var lost = withAbortedPivot
        lost.owner = .site
        // The backup's `members` may be incomplete, so no claimed host is released as a non-member.
        lost.membersGeneration = 0
        return lost
    }

    /// Returns the cluster with the status that its site reports, at an epoch that neither of them has used.
    private func adoptingStatus(of site: EdgeCluster) -> EdgeCluster {
        var adopted = cluster
        adopted.mergeSiteFields(from: site)
        if isAhead(site) {
            if site.has(\.claimedPools) { adopted.claimedPools = site.claimedPools }
            adopted.latestRevision = site.latestRevision ?? cluster.latestRevision
        }
        // An older backup policy could delete snapshots before the hub has derived the current one.
        adopted.currentSettings = site.currentSettings.map(cluster.keepingSnapshots(of:)) ?? cluster.currentSettings
        adopted.use(approvals: adopted.namedApprovals)
        // The site's value counts the generations of the lost hub.
        adopted.membersGeneration = 0
        let resetCompleted = Set(cluster.resetCompleted + site.resetCompleted).sorted()
        if resetCompleted != cluster.resetCompleted { adopted.resetCompleted = resetCompleted }
        let pivots = [cluster.pivot, site.pivot]
        adopted.epoch = pivots.compactMap { $0?.epoch }.reduce(max(cluster.epoch, site.epoch), max) + 1
        adopted.owner = .site
        if cluster.owner != .site || pivots.contains(where: { $0?.awaitsSite != false }) {
            // The lost hub committed a pivot that the backup does not show as finished. `PivotReconciler` finishes it.
            adopted.pivot = PivotStatus(step: .committed, epoch: adopted.epoch, digest: "", since: now)
        }
        return adopted
    }

    private func supersede(_ update: ClusterUpdate, _ decision: inout Decision) {
        var status = UpdateStatus(update)
        status.supersede(because: "the site is past it", now: now)
        decision.updateStatus(status.written(waits: [], author: EdgeCluster.hubWaitAuthor, now: now), from: update)
    }
}

extension EdgeCluster {
    /// Returns the cluster's settings, with a retention that keeps at least as much as the one that its site reports.
    fileprivate func keepingSnapshots(of reported: ClusterSettings) -> ClusterSettings {
        var settings = self.currentSettings ?? ClusterSettings()
        settings.backup = currentBackup
        if reported.backup.keep > settings.backup.keep { settings.backup.keep = reported.backup.keep }
        return settings
    }
}
