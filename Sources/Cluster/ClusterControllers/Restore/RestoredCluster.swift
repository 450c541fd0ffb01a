import ControlLoop
import CorbelAPI
import Revisions

/// A cluster at a restored hub: takes over what the site runs, and changes nothing of the cluster until then.
///
///     situation, first match                       next write
///     a user has given the site up                 its newer spec, unless hosts or Secrets are to be confirmed;
///                                                  the hub's copies count as the site's, then the mark goes
///     the backup has a pivot that may be behind    the pivot as aborted, without what hosts reported before
///
///     the site's report                            next write
///     none yet                                     the wait
///     names a missing revision or update           that object
///     has a newer spec than the backup             the spec; the wait if it names hosts or Secrets to be confirmed
///     is of a cluster that the site runs           the hub's copies are paused
///     is of an epoch that is not behind            plane and status, at an epoch above all earlier ones
///     names members that the hub has to claim   the claims
///     has been taken over                          updates that the site has passed are superseded, then the mark goes
///     is of an import that has not committed       the mark goes
///
/// Decides from the current state alone, so the same table applies after a crash at any point.
struct RestoredCluster {
    let cluster: EdgeCluster
    let scope: ClusterScope
    let claims: HostClaims
    let now: Timestamp

    init(_ cluster: EdgeCluster, in snapshot: Snapshot, now: Timestamp) {
        self.cluster = cluster
        self.now = now
        scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        claims = HostClaims(of: cluster, in: snapshot)
    }

    var outcome: Outcome {
        var decision = Decision()
        guard cluster.isDeleting || cluster.finalizers.contains(Finalizer.edgeCluster) else {
            var held = cluster
            held.finalizers.append(Finalizer.edgeCluster)
            decision.update(held, from: cluster)
            return decision.outcome
        }
        if cluster.annotation(Annotation.reclaim) == String(cluster.epoch) {
            giveUp(&decision)
            return decision.outcome
        }
        if mayBePivoting {
            abortPivot(&decision)
            return decision.outcome
        }
        // An unclaimed host could not even report what it runs.
        claim(&decision, and: confirmedHosts)
        if let report = cluster.siteReport { takeOver(report, &decision) }
        if !decision.hasWritten(cluster) { wait(&decision, insteadOf: cluster) }
        return decision.outcome
    }

    /// Claims the hosts that the spec names; of a cluster that is being deleted, only its members, which have to be
    /// reset. Returns whether any was left to claim.
    @discardableResult
    private func claim(_ decision: inout Decision, and others: [EdgeHost] = []) -> Bool {
        var left = claims.toClaim.filter { !cluster.isDeleting || cluster.members.contains($0.name) }
        left += others.filter { !left.map(\.name).contains($0.name) }
        for host in left {
            if let current = scope.snapshot[host.key] { decision.update(host, from: current) }
        }
        return !left.isEmpty
    }

    /// The write of the status alone, without a report from before the backup.
    var statusWrite: [Mutation] {
        var unheard = cluster
        unheard.siteReport = nil
        var decision = Decision()
        RestoredCluster(unheard, in: scope.snapshot, now: now).wait(&decision, insteadOf: cluster)
        return decision.mutations
    }

    private func takeOver(_ report: SiteReport, _ decision: inout Decision) {
        if hasSuccessor { return }
        if let lacking = report.lacking { return take(lacking, &decision) }
        let site = report.cluster
        guard hasSpec(of: site, &decision) else { return }
        guard site.plane == .site else {
            // The site that the backup knows was given up, and a later one has not begun to run the cluster.
            if cluster.plane == .site, pivot?.awaitsSite == false { return abortPivot(&decision) }
            // The pivot of a cluster that was created later is lost with the hub, and a user gives its site up.
            if cluster.plane == .hub || !SiteReport.isOfLaterOriginal(site, than: cluster) { release(&decision) }
            return
        }
        guard copiesRest(&decision) else { return }
        if awaitsStatus(of: site) {
            return decision.updateStatus(taken(site, isAhead: isAhead(site)), from: cluster)
        }
        if site.annotation(Annotation.deleting) != nil, !cluster.isDeleting { return decision.delete(cluster) }
        if unclaimedMembers.isEmpty { release(&decision) }
    }

    /// Adopts the spec that the site has, if it is newer than the backup's. Returns whether there is nothing left to
    /// adopt.
    private func hasSpec(of site: EdgeCluster, _ decision: inout Decision) -> Bool {
        if isAhead(site), !unconfirmed.isEmpty { return false }
        return adopts(site, &decision)
    }

    /// Returns the site's copy with the pools or the Secrets of the backup if it names others that are unconfirmed.
    private func confirmedPart(of site: EdgeCluster) -> EdgeCluster {
        var part = site
        let unconfirmed = unconfirmed
        if unconfirmed.contains(where: { $0.hasPrefix("edgehost/") }) {
            part.json["spec", "pools"] = cluster.json["spec", "pools"]
        }
        guard unconfirmed.contains(where: { $0.hasPrefix("secret/") }) else { return part }
        for field in ["variablesFrom", "userDataFrom"] { part.json["spec", field] = cluster.json["spec", field] }
        return part
    }

    private func adopts(_ site: EdgeCluster, isPart: Bool = false, _ decision: inout Decision) -> Bool {
        guard isAhead(site) else { return true }
        let version = (site.annotation(Annotation.told) ?? "") + (isPart ? "/part" : "")
        // The spec may be stored with defaults that the site's lacks, so it is taken over once and not compared.
        guard site.spec != cluster.spec, cluster.annotation(Annotation.told) != version else { return true }
        var told = cluster
        told.json["spec"] = site.json["spec"]
        told.annotations[Annotation.told] = version
        decision.update(told, from: cluster)
        return false
    }

    /// Pauses the hub's copies until `PivotReconciler` has deleted them, because the hub must not run what the
    /// site runs. Returns whether nothing here writes to them any more.
    private func copiesRest(_ decision: inout Decision) -> Bool {
        guard let copy = scope.cluster else { return true }
        if copy.isPaused { return copy.json["status"] == nil || copy.condition("Paused")?.status == .isTrue }
        var resting = copy
        resting.isPaused = true
        decision.update(resting, from: copy)
        return false
    }

    /// Leaves the cluster to `Reclamation`, which takes back one that its site has run, and resets its hosts.
    private func giveUp(_ decision: inout Decision) {
        // What users wrote after the backup may be left in the site's last report alone.
        if let site = cluster.siteReport?.cluster {
            let isConfirmed = unconfirmed.isEmpty
            let wanted = isConfirmed ? site : confirmedPart(of: site)
            if !adopts(wanted, isPart: !isConfirmed, &decision) { return }
        }
        // The hosts that joined after the backup are reset with the others, which only claimed ones are.
        if claim(&decision, and: confirmedHosts) { return }
        guard copiesRest(&decision) else { return }
        guard cluster.plane == .hub || pivot?.step != .aborted else {
            return decision.update(cluster.released(), from: cluster)
        }
        var lost = aborted
        lost.plane = .site
        // The members in the backup are not all: the hosts that are claimed besides them are not released.
        lost.membersGeneration = 0
        decision.updateStatus(lost, from: cluster)
    }

    private var pivot: PivotStatus? { cluster.json["status", "pivot"].flatMap(PivotStatus.init(json:)) }

    /// The cluster with its pivot aborted, at an epoch that the lost hub has not used: hosts refuse earlier ones.
    private var aborted: EdgeCluster {
        var aborted = cluster
        // Without a time: hosts get to see what the hub has of them only once the mark is gone.
        aborted.json["status", "pivot"] = PivotStatus(step: .aborted, epoch: laterEpoch, digest: "").json
        return aborted
    }

    /// An epoch that no lost hub has used, not even one that was restored from the same backup: it grows with time.
    private var laterEpoch: Int {
        let minutes = Int(now.microseconds / 60_000_000)
        return max(max(cluster.epoch, pivot?.epoch ?? 0) + Self.lostEpochs, minutes)
    }

    /// More epochs than a lost hub has begun for a cluster since its backup.
    private static let lostEpochs = 100

    /// Whether a pivot may have begun, which the backup does not know or knows an earlier step of. Only the pivot that
    /// this restore aborts has no time.
    private var mayBePivoting: Bool {
        cluster.plane == .hub && (pivot?.step != .aborted || pivot?.since != nil)
    }

    /// Aborts a pivot that has not committed, whether the backup has it or it began later. Until it commits, the hosts
    /// report to what the site has imported, so what the backup says of them is outdated: the hub forgets it, and
    /// the next pivot begins when they have reported here again. Hosts may also have been reset since.
    private func abortPivot(_ decision: inout Decision) {
        // Only its report tells that a host that is leaving has to be reset.
        for host in scope.hostMachines where !host.isDeleting {
            var unheard = host
            unheard.json["status"] = nil
            decision.updateStatus(unheard, from: host)
        }
        if let copy = scope.cluster, copy.isPaused {
            var resumed = copy
            resumed.isPaused = false
            decision.update(resumed, from: copy)
        }
        decision.updateStatus(
            cluster.plane == .site ? cluster.withoutSite(epoch: laterEpoch) : aborted, from: cluster)
    }

    /// Whether the hub has yet to adopt the state that the site reports.
    private func awaitsStatus(of site: EdgeCluster) -> Bool {
        cluster.plane != .site || cluster.epoch <= site.epoch
    }

    /// Whether the cluster was being deleted when the backup was made, and the site runs another one, which was created
    /// after that. The deletion must not reach it.
    var hasSuccessor: Bool {
        guard cluster.isDeleting, let site = cluster.siteReport?.cluster else { return false }
        return SiteReport.isOfLaterOriginal(site, than: cluster)
    }

    private func isAhead(_ site: EdgeCluster) -> Bool {
        // What a site has imported has no epoch of its own until the pivot commits.
        let epoch = site.plane == .site ? site.epoch : cluster.epoch
        return SiteReport.isAhead(site, of: cluster, epochs: (epoch, cluster.epoch))
    }

    /// Hosts and Secrets that only the site says belong to the cluster. Accepted unconfirmed, such a report
    /// would give a stolen host any free machine, and any Secret whose name it guesses.
    var unconfirmed: [String] {
        guard let site = cluster.siteReport?.cluster, isAhead(site) else { return [] }
        let known = Set(Self.names(in: cluster) + cluster.confirmed)
        let claimed = Set(
            scope.snapshot.list(EdgeHost.self, namespace: cluster.namespace)
                .filter { $0.consumerCluster == cluster.name }.map { "edgehost/\($0.name)" })
        let named = Self.names(in: site)
        return (named + unreset(at: site).filter { !named.contains($0) })
            .filter { !known.contains($0) && !claimed.contains($0) }
    }

    /// Returns the hosts that have joined and left since the backup, and have yet to be reset. They still have the
    /// cluster's data, but the hub takes them for free, and resets only what it has claimed.
    private func unreset(at site: EdgeCluster) -> [String] {
        site.awaitingReset.sorted().filter { name in
            let host = scope.snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name)
            return host.map { $0.consumerCluster == nil && !$0.isRevoked } ?? false
        }.map { "edgehost/\($0)" }
    }

    /// The free hosts that users have confirmed, with the claim written into them.
    private var confirmedHosts: [EdgeHost] {
        scope.snapshot.list(EdgeHost.self, namespace: cluster.namespace).compactMap { host in
            guard host.consumerCluster == nil, cluster.confirmed.contains("edgehost/\(host.name)") else { return nil }
            var claimed = host
            claimed.consumerCluster = cluster.name
            return claimed
        }
    }

    /// The hosts and Secrets that a spec gives a cluster access to.
    private static func names(in cluster: EdgeCluster) -> [String] {
        let secrets = cluster.variableSecretNames + [cluster.userDataSecretName].compactMap(\.self)
        return cluster.pools.flatMap { $0.hosts + $0.spares }.map { "edgehost/\(plain($0))" }
            + secrets.map { "secret/\(plain($0))" }
    }

    /// Replaces every character that no valid name contains. A host has written the name, and it appears in a command
    /// that users run.
    private static func plain(_ name: String) -> String {
        String(name.map { "abcdefghijklmnopqrstuvwxyz0123456789.-".contains($0) ? $0 : "_" })
    }

    private func release(_ decision: inout Decision) {
        let stale = staleUpdates
        for update in stale {
            var status = UpdateStatus(update)
            status.supersede(because: "the site is past it", now: now)
            decision.updateStatus(status.written(waits: [], author: EdgeClusterStatus.author, now: now), from: update)
        }
        if stale.isEmpty { decision.update(cluster.released(), from: cluster) }
    }

    /// Updates that are open in the backup, but that nothing must carry out any more. They have finished, and a site
    /// that has deleted them would start them again; or they are of an earlier cluster.
    private var staleUpdates: [ClusterUpdate] {
        let current: ClusterRevision? = cluster.currentRevision.flatMap { scope.find($0) }
        return scope.updates.filter { update in
            guard !update.isFinal else { return false }
            if isOfEarlierCluster(update) { return true }
            let target: ClusterRevision? = scope.find(update.toRevision)
            return current.flatMap { target?.precedes($0) } ?? false
        }
    }

    /// Whether an update was created before the cluster that the site runs, which was deleted and created again after
    /// the backup. Its own updates may have the same names.
    private func isOfEarlierCluster(_ update: ClusterUpdate) -> Bool {
        guard let site = cluster.siteReport?.cluster, let begin = SiteReport.creation(ofOriginalOf: site),
            let creation = update.creationTimestamp
        else { return false }
        return creation < begin && !site.openUpdates.contains(update.name) && update.toRevision != site.latestRevision
    }

    /// Creates or updates the object that the hub lacks. A host can report anything, so only revisions and updates
    /// of this cluster are accepted.
    private func take(_ lacking: Unstructured, _ decision: inout Decision) {
        guard [ClusterRevision.groupKind, ClusterUpdate.groupKind].contains(lacking.groupKind),
            lacking.namespace == cluster.namespace, lacking.spec["clusterName"]?.stringValue == cluster.name
        else { return }
        let isUpdate = lacking.groupKind == ClusterUpdate.groupKind
        var taken = lacking
        if isUpdate { taken.annotations[Annotation.restored] = cluster.annotation(Annotation.restored) }
        if let present = scope.snapshot[lacking.key] {
            guard isUpdate else { return }
            var changed = present
            changed.json["spec"] = taken.json["spec"]
            changed.annotations = taken.annotations
            return decision.update(changed, from: present)
        }
        taken.ownerReferences = [OwnerReference(to: cluster, isController: true)]
        if !isUpdate, taken.spec["signature"] == nil {
            // The hub signs revisions that have no signature. This one should already have one; an empty one is
            // rejected.
            taken.json["spec", "signature"] = ""
        }
        decision.create(taken)
    }

    /// Returns the cluster with the status that its site reports, at an epoch that neither plane has had.
    private func taken(_ site: EdgeCluster, isAhead: Bool) -> EdgeCluster {
        var taken = cluster
        for field in LinkMirror.siteFields + (isAhead ? ["pools", "latestRevision", "authority"] : []) {
            taken.json["status", field] = site.json["status", field] ?? cluster.json["status", field]
        }
        taken.scaledPools = site.scaledPools
        taken.use(approvals: taken.namedApprovals)
        // The site's value counts the site's generations, which mean nothing here.
        taken.membersGeneration = 0
        let takenBack = Set(cluster.takenBack + site.takenBack).sorted()
        if takenBack != cluster.takenBack { taken.takenBack = takenBack }
        let pivots = [cluster, site].map { $0.json["status", "pivot"].flatMap(PivotStatus.init(json:)) }
        taken.epoch = ([cluster.epoch, site.epoch] + pivots.compactMap { $0?.epoch }).max().map { $0 + 1 } ?? 1
        taken.plane = .site
        if cluster.plane != .site || pivots.contains(where: { $0?.awaitsSite != false }) {
            // The lost hub had committed the pivot, perhaps a later one than the backup knows, to the site. From
            // here the pivot finishes as usual.
            let status = PivotStatus(step: .committed, epoch: taken.epoch, digest: "", since: now)
            taken.json["status", "pivot"] = status.json
        }
        return taken
    }
}
