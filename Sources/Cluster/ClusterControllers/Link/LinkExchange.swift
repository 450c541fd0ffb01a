public import ControlLoop
public import CorbelAPI

/// The writes of one exchange over the link, decided from the objects of both planes.
///
/// An exchange writes each object at most once and leaves the rest to the next one, which may follow immediately. The
/// order matters in both directions: a reader of an update may rely on its cluster being as recent.
///
///     to the site            the Secrets that revisions and hosts need; revisions; the cluster; updates, once the
///                            cluster is as current as the site accepts it; a cluster whose copy was removed there
///     to the hub          the cluster; updates
///     to a restored hub   updates; how far the site is (``SiteReport``)
public struct LinkExchange: Sendable, Hashable {
    /// Writes for the site's API server, in order. After one fails, ``rest(of:after:to:)`` returns those that still
    /// apply.
    public let down: [Mutation]
    /// Writes for the hub's API server, with the same rules. They apply whatever the outcome of ``down``: a site
    /// that rejects what it is told still reports its state.
    public let up: [Mutation]
    /// What keeps the site from taking anything from this hub.
    public let waits: [Wait]
    /// The writes that take the place of a refused one, by the refused one.
    private let substitutes: [Mutation: [Mutation]]

    /// - Parameters:
    ///   - hub: The EdgeClusters that the site has, with their ClusterRevisions, ClusterUpdates and Secrets
    ///     (``CorbelAPI/EdgeCluster/copiedSecretNames``), as stored at the hub.
    ///   - site: The same objects as stored at the site, and its Clusters. The updates must be no newer than the
    ///     cluster; otherwise the hub would learn that an update has finished before it learns what the cluster
    ///     runs.
    public init(hub: Snapshot, site: Snapshot) {
        var (down, up) = (Decision(), Decision())
        var waits: [Wait] = []
        var substitutes: [Mutation: [Mutation]] = [:]
        for held in site.list(EdgeCluster.self) {
            guard let original: EdgeCluster = hub.get(EdgeCluster.self, namespace: held.namespace, name: held.name)
            else { continue }
            let cluster = LinkedCluster(original: original, held: held, hub: hub, site: site)
            if original.isRestored {
                cluster.reportToRestoredHub(&up)
            } else if original.plane == .site {
                // Until the pivot commits, the site's copy belongs to the importer.
                if let wait = cluster.waitForLaterHub {
                    waits.append(wait)
                } else {
                    cluster.tell(&down)
                    if down.hasWritten(held) { substitutes.merge(cluster.substitutes) { $1 } }
                }
                cluster.report(&up)
            }
        }
        for key in site.missingCopies {
            let lost: EdgeCluster? = hub.get(EdgeCluster.self, namespace: key.namespace, name: key.name)
            if let lost, lost.plane == .site, !lost.isRestored { down.create(LinkMirror.anew(lost)) }
        }
        self.down = down.outcome.mutations
        self.up = up.outcome.mutations
        self.waits = waits
        self.substitutes = substitutes
    }
}

extension LinkExchange {
    /// Returns the writes of this exchange that still apply after one of them has failed.
    ///
    /// An object may contain a value that only a newer release than the site's knows. The site refuses it until it has
    /// that release, and other changes must not wait for that, least of all the update that brings it. Of a refused
    /// EdgeCluster, the site gets what it accepts. A refused revision holds back only updates that name it and would
    /// be new to the site. A refused Secret, which a policy of the site may forbid, holds back only revisions that need
    /// it and would be new to the site, with their updates. After any other failed write, or if the server does not
    /// respond, nothing is left, because later writes may depend on the failed one.
    ///
    /// - Parameters:
    ///   - mutations: The writes that follow the failed one, in order.
    ///   - error: The error that the write failed with.
    ///   - failed: The failed write.
    public func rest(
        of mutations: ArraySlice<Mutation>, after error: any Error, to failed: Mutation
    ) -> ArraySlice<Mutation> {
        guard let refusal = error as? StatusError, refusal.isPermanent, let target = failed.target else { return [] }
        switch target.kind {
        case EdgeCluster.groupKind: return substitutes[failed].map { ($0 + mutations)[...] } ?? []
        case ClusterRevision.groupKind: return mutations.filter { !$0.createsUpdate(naming: [target.name]) }[...]
        case ClusterUpdate.groupKind: return mutations
        case Secret.groupKind:
            let needsIt = { (intent: Mutation) in intent.createsRevision(needing: target.name) }
            let revisions = Set(mutations.filter(needsIt).compactMap { $0.target?.name })
            return mutations.filter { !needsIt($0) && !$0.createsUpdate(naming: revisions) }[...]
        default: return []
        }
    }

    /// Returns the wait for the site to accept a write that it has refused. `nil` if it may soon answer differently.
    public static func wait(after error: any Error, to refused: Mutation) -> Wait? {
        guard let refusal = error as? StatusError, var wait = Wait(refusalOf: refused, because: refusal) else {
            return nil
        }
        switch refused.target?.kind {
        case EdgeCluster.groupKind:
            wait.message += "; the site continues with what it has"
            wait.unblockedBy =
                "an update brings the site a release of Corbel that accepts it, or the EdgeCluster is corrected at the "
                + "hub"
        case Secret.groupKind: wait.message += "; updates that need it wait"
        default: break
        }
        return wait
    }

    /// Returns the hub's EdgeCluster after one of its hosts has written `reported` over it. Only the fields that
    /// an exchange reports are accepted, because an attacker who controls a host can write anything.
    public static func accepted(_ reported: EdgeCluster, over original: EdgeCluster) -> EdgeCluster {
        guard original.isRestored else {
            return original.plane == .site ? LinkMirror.observed(by: reported, in: original) : original
        }
        var updated = original
        updated.siteReport = reported.siteReport
        return updated
    }
}

extension Snapshot {
    /// The EdgeClusters that a site lacks although it has their Clusters. A Cluster without a revision was not
    /// created by Corbel, and the hub tells a host nothing about clusters that are not its own.
    var missingCopies: [ObjectKey] {
        list(Cluster.self).filter { $0.annotation(Annotation.revision) != nil }
            .map { EdgeCluster.key(namespace: $0.namespace, name: $0.name) }
            .filter { self[$0] == nil }
    }
}

extension Mutation {
    /// Whether this creates an update that names any of the revisions.
    fileprivate func createsUpdate(naming revisions: Set<String>) -> Bool {
        guard case .create(let object) = self, object.hasKind(ClusterUpdate.groupKind) else { return false }
        return !revisions.isDisjoint(with: ClusterUpdate(object).revisions)
    }

    /// Whether this creates a revision with a variable whose value is in the Secret.
    fileprivate func createsRevision(needing secret: String) -> Bool {
        guard case .create(let object) = self, object.hasKind(ClusterRevision.groupKind) else { return false }
        return ClusterRevision(object).variables.contains { $0.secret?.name == secret }
    }
}

/// A cluster that both planes have.
private struct LinkedCluster {
    let original: EdgeCluster
    let held: EdgeCluster
    let hub: Snapshot
    let site: Snapshot

    /// The wait of a site whose cluster another hub has taken over, which was restored when this one seemed lost.
    /// `nil` if this hub is the latest.
    var waitForLaterHub: Wait? {
        guard original.epoch < held.epoch else { return nil }
        return Wait(
            "HubOutdated",
            "the site has followed a later hub (epoch \(held.epoch)) and ignores this one (epoch \(original.epoch))",
            on: held.key,
            unblockedBy:
                "the hosts reach the later hub again; or, if it is gone, this one catches up with the site after "
                + "`kubectl annotate edgecluster \(held.name) --namespace \(held.namespace) "
                + "\(Annotation.restored)=now`")
    }

    /// Adds the writes that bring the site up to date.
    func tell(_ down: inout Decision) {
        for name in original.copiedSecretNames.sorted() { tellSecret(name, &down) }
        for revision in newRevisions { down.create(LinkMirror.copy(revision)) }
        tell(LinkMirror.down(original, into: held), &down)
    }

    /// Adds the next write that makes the site's copy of the cluster equal to `wanted`. If there is none, adds the
    /// writes for its updates.
    private func tell(_ wanted: EdgeCluster, _ down: inout Decision) {
        down.update(wanted, from: held)
        down.updateStatus(wanted, from: held)
        if !down.hasWritten(held) { tellUpdates(&down) }
    }

    /// The writes that follow if the site refuses its copy of the cluster: first it keeps its own spec and gets the
    /// rest, and if it refuses that too, it keeps the whole copy and gets the updates.
    var substitutes: [Mutation: [Mutation]] {
        var substitutes: [Mutation: [Mutation]] = [:]
        var refused: Mutation?
        // The site may refuse these too, so updates that name them are left to the next exchange.
        let revisions = Set(newRevisions.map(\.name))
        let whole = LinkMirror.down(original, into: held)
        for wanted in [whole, LinkMirror.keepingSpec(of: held, in: whole), held] {
            var next = Decision()
            tell(wanted, &next)
            if let refused {
                substitutes[refused] = next.outcome.mutations.filter { !$0.createsUpdate(naming: revisions) }
            }
            guard next.hasWritten(held) else { break }
            refused = next.outcome.mutations.first
        }
        return substitutes
    }

    /// The cluster's revisions that the site lacks.
    private var newRevisions: [ClusterRevision] {
        hub.list(ClusterRevision.self, namespace: original.namespace).filter { revision in
            revision.clusterName == original.name && site[revision.key] == nil
        }
    }

    private func tellSecret(_ name: String, _ down: inout Decision) {
        guard let secret = hub.get(Secret.self, namespace: original.namespace, name: name) else { return }
        guard let present = site.get(Secret.self, namespace: original.namespace, name: name) else {
            return down.create(LinkMirror.copy(secret))
        }
        down.update(LinkMirror.down(secret, into: present), from: present)
    }

    private func tellUpdates(_ down: inout Decision) {
        for update in updates where !update.isRestored {
            guard let present = site.get(ClusterUpdate.self, namespace: update.namespace, name: update.name) else {
                // A site that has not seen a finished update would start it again.
                if !update.isFinal { down.create(LinkMirror.copy(LinkMirror.told(update))) }
                continue
            }
            let merged = LinkMirror.down(update, into: present)
            // The status says at most that the update is superseded. An approval that came too late must not begin it.
            down.updateStatus(merged, from: present)
            down.update(merged, from: present)
        }
        deleteOrphanedUpdates(&down)
    }

    /// Deletes updates that await an approval which can no longer come, because the hub deleted them while the
    /// link was down.
    private func deleteOrphanedUpdates(_ down: inout Decision) {
        for update in site.list(ClusterUpdate.self, namespace: original.namespace)
        where update.clusterName == original.name && update.awaitsApproval && hub[update.key] == nil {
            down.delete(update)
        }
    }

    /// Adds the writes that bring the hub up to date.
    func report(_ up: inout Decision) {
        if let reported = LinkMirror.up(held, into: original) { up.updateStatus(reported, from: original) }
        reportUpdates(&up)
    }

    /// Adds the writes that tell a restored hub how far the site is. Such a hub tells the site nothing.
    func reportToRestoredHub(_ up: inout Decision) {
        reportUpdates(&up)
        var updated = original
        updated.siteReport = SiteReport(of: held, to: original, hub: hub, site: site)
        up.updateStatus(updated, from: original)
    }

    private func reportUpdates(_ up: inout Decision) {
        for update in updates {
            guard let present = site.get(ClusterUpdate.self, namespace: update.namespace, name: update.name) else {
                continue
            }
            up.updateStatus(LinkMirror.up(present, into: update), from: update)
        }
    }

    private var updates: [ClusterUpdate] {
        hub.list(ClusterUpdate.self, namespace: original.namespace).filter { $0.clusterName == original.name }
    }
}
