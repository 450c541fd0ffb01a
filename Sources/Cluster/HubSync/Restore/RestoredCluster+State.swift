import ClusterControllers
import ControlLoop
import CorbelAPI
import Revisions

// The tables of `RestoredCluster`. Nothing in this file writes.
extension RestoredCluster {
    var state: State {
        guard cluster.isDeleting || cluster.finalizers.contains(Finalizer.edgeCluster) else { return .unprotected }
        if cluster.requestsForceDetach { return .detaching(detachStep) }
        // Only this restore's own abort has no `since`. Any other pivot may have progressed after the backup.
        let isAbortedByRestore = cluster.pivot?.step == .aborted && cluster.pivot?.since == nil
        if cluster.owner == .hub, !isAbortedByRestore { return .pivotUnknown }
        return .syncing(syncStep)
    }

    private var syncStep: Step {
        guard let report = cluster.restoreReport, !cluster.siteRunsSuccessor else { return .wait }
        if let object = report.missing { return .importObject(object) }
        guard unconfirmed.isEmpty else { return .wait }
        let site = report.cluster
        if let adopted = adoptingSpec(of: site) { return .adoptSpec(adopted) }
        guard site.owner == .site else { return step(forUncommittedImport: site) }
        if let activeCluster { return .pauseCluster(activeCluster) }
        if cluster.owner != .site || cluster.epoch <= site.epoch { return .adoptStatus(of: site) }
        if site.annotation(Annotation.deleting) != nil, !cluster.isDeleting { return .delete }
        return unclaimedMembers.isEmpty ? lastSyncStep : .wait
    }

    private func step(forUncommittedImport site: EdgeCluster) -> Step {
        guard cluster.owner == .site else { return lastSyncStep }
        if cluster.pivot?.awaitsSite == false { return .abortPivot }
        return SourceGeneration(of: site).isSuccessor(of: cluster) ? .wait : lastSyncStep
    }

    private var lastSyncStep: Step {
        let stale = staleUpdates
        return stale.isEmpty ? .finish : .supersede(stale)
    }

    private var detachStep: Step {
        // The site's last report may be the only record of what users wrote after the backup.
        if let site = cluster.restoreReport?.cluster, let adopted = adoptingSpec(of: site) {
            return .adoptSpec(adopted)
        }
        if !hostsToClaim.isEmpty { return .claimHosts }
        if let activeCluster { return .pauseCluster(activeCluster) }
        return cluster.owner == .site && cluster.pivot?.step == .aborted ? .finish : .assumeSiteOwns
    }

    /// Whether the spec of the site's copy is newer than the backup's.
    func isAhead(_ site: EdgeCluster) -> Bool {
        // An imported copy has no epoch of its own until the pivot commits.
        let epoch = site.owner == .site ? site.epoch : cluster.epoch
        return SourceGeneration(of: site).isAhead(of: cluster, epochs: (epoch, cluster.epoch))
    }

    /// Returns the cluster with the confirmed part of the site's spec, or `nil` if there is nothing to adopt.
    private func adoptingSpec(of site: EdgeCluster) -> EdgeCluster? {
        guard isAhead(site) else { return nil }
        let confirmed = confirmedPart(of: site)
        let source = (site.annotation(Annotation.sourceGeneration) ?? "") + (unconfirmed.isEmpty ? "" : "/part")
        // The hub may store the spec with defaults that the site's lacks, so the annotation records the adoption.
        guard confirmed.spec != cluster.spec, cluster.annotation(Annotation.sourceGeneration) != source else {
            return nil
        }
        var adopted = cluster
        adopted.spec = confirmed.spec
        adopted.annotations[Annotation.sourceGeneration] = source
        return adopted
    }

    /// The hub's Cluster while its reconcilers may still write. A Cluster without a status was never reconciled.
    private var activeCluster: Cluster? {
        guard let copy = scope.cluster else { return nil }
        let isAcknowledged = !copy.hasStatus || copy.condition(.paused)?.status == .isTrue
        return copy.isPaused && isAcknowledged ? nil : copy
    }

    /// The unclaimed hosts that the spec names or users have confirmed, with their claim set. Of the hosts in the
    /// spec of a deleted cluster, only members are claimed, so that they are reset.
    var hostsToClaim: [EdgeHost] {
        let named = claims.toClaim.filter { !cluster.isDeleting || cluster.members.contains($0.name) }
        return named + confirmedHosts.filter { host in !named.contains { $0.name == host.name } }
    }

    /// The members that the spec names but the hub has not claimed. The hub would remove them from the cluster, which
    /// is right only for revoked hosts.
    var unclaimedMembers: [String] {
        let named = Set(cluster.pools.flatMap { $0.hosts + $0.spares })
        return cluster.members.filter { name in
            let host: EdgeHost? = scope.find(name)
            return named.contains(name) && !claims.claimed.contains(name) && host?.isRevoked != true
        }
    }

    /// The updates that are open in the backup but must not run: they belong to an earlier cluster, or they have
    /// finished, and a site that has pruned them would start them again.
    private var staleUpdates: [ClusterUpdate] {
        let current: ClusterRevision? = cluster.currentRevision.flatMap { scope.find($0) }
        return scope.updates.filter { update in
            guard !update.isFinal else { return false }
            if isOfEarlierCluster(update) { return true }
            let target: ClusterRevision? = scope.find(update.toRevision)
            return current.flatMap { target?.precedes($0) } ?? false
        }
    }

    /// Whether an update is older than the site's cluster, which was deleted and created again after the backup. The
    /// new cluster's updates may have the same names.
    private func isOfEarlierCluster(_ update: ClusterUpdate) -> Bool {
        guard let site = cluster.restoreReport?.cluster, let start = SourceGeneration(of: site).creationTime,
            let creation = update.creationTimestamp
        else { return false }
        return creation < start && !site.openUpdates.contains(update.name) && update.toRevision != site.latestRevision
    }
}
