import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// The writes of one exchange over the link, decided from the objects of the hub and of the site.
///
/// An exchange writes each object at most once. Further writes are left to the next exchange, which may follow
/// immediately. The order matters in both directions, because a reader of an update may rely on its cluster being at
/// least as recent.
///
///     direction           order
///     to the site         Secrets; revisions; the cluster; updates, once the site has as much of the cluster as it
///                         accepts; a cluster whose copy was removed at the site
///     to the hub          the cluster; updates
///     to a restored hub   updates; the `RestoreReport`
public struct LinkExchange: Sendable, Hashable {
    /// Writes for the site's API server, in order. After a failure, ``remaining(of:after:to:)`` returns those that
    /// still apply.
    public let down: [Mutation]
    /// Writes for the hub's API server, with the same rules. They apply whatever the outcome of ``down``: a site
    /// that rejects every write still reports its state.
    public let up: [Mutation]
    /// The waits of clusters for which the site ignores this hub.
    public let waits: [Wait]
    /// The writes that replace a rejected write, keyed by that write.
    private let fallbacks: [Mutation: [Mutation]]

    /// - Parameters:
    ///   - hub: The EdgeClusters that the site has, with their ClusterRevisions, ClusterUpdates and Secrets
    ///     (``CorbelAPI/EdgeCluster/copiedSecretNames``), as stored at the hub.
    ///   - site: The same objects as stored at the site, and its Clusters. The updates must be no newer than the
    ///     cluster; otherwise the hub would learn that an update has finished before it learns what the cluster
    ///     runs.
    public init(hub: Snapshot, site: Snapshot) {
        var (down, up) = (Decision(), Decision())
        var waits: [Wait] = []
        var fallbacks: [Mutation: [Mutation]] = [:]
        for copy in site.list(EdgeCluster.self) {
            guard let original: EdgeCluster = hub.get(EdgeCluster.self, namespace: copy.namespace, name: copy.name)
            else { continue }
            let cluster = LinkedCluster(original: original, copy: copy, hub: hub, site: site)
            if let move = original.move {
                if move.phase == .leaving { cluster.report(&up) }
            } else if original.isRestored {
                cluster.reportToRestoredHub(&up)
            } else if original.owner == .site {
                // Until the pivot commits, the site's copy belongs to the importer.
                if let wait = cluster.outdatedHubWait {
                    waits.append(wait)
                } else {
                    cluster.push(&down)
                    if down.hasWritten(copy) { fallbacks.merge(cluster.fallbacks) { $1 } }
                }
                cluster.report(&up)
            }
        }
        for key in site.missingCopies {
            let lost: EdgeCluster? = hub.get(EdgeCluster.self, namespace: key.namespace, name: key.name)
            if let lost, lost.owner == .site, lost.hubMayAct {
                down.create(LinkMirror.recreatedCopy(lost))
            }
        }
        self.down = down.outcome.mutations
        self.up = up.outcome.mutations
        self.waits = waits
        self.fallbacks = fallbacks
    }
}

extension LinkExchange {
    /// Returns the writes that still apply after a write has failed.
    ///
    /// The site may reject an object permanently, because of a policy or a value that only a newer release knows. Other
    /// changes must not wait for that object, least of all the update that installs the newer release.
    ///
    ///     rejected           what remains
    ///     EdgeCluster        its fallback, then all other writes
    ///     ClusterRevision    all but the creation of updates that name it
    ///     ClusterUpdate      all
    ///     Secret             all but the creation of revisions that need it, and of their updates
    ///
    /// After any other failure nothing remains, because later writes may depend on the failed one.
    ///
    /// - Parameters:
    ///   - mutations: The writes that follow the failed one, in order.
    ///   - error: The error that the write failed with.
    ///   - failed: The failed write.
    public func remaining(
        of mutations: ArraySlice<Mutation>, after error: any Error, to failed: Mutation
    ) -> ArraySlice<Mutation> {
        guard let status = error as? StatusError, status.isPermanent, let target = failed.target else { return [] }
        switch target.kind {
        case EdgeCluster.groupKind: return fallbacks[failed].map { ($0 + mutations)[...] } ?? []
        case ClusterRevision.groupKind: return mutations.filter { !$0.createsUpdate(naming: [target.name]) }[...]
        case ClusterUpdate.groupKind: return mutations
        case Secret.groupKind:
            let needsIt = { (mutation: Mutation) in mutation.createsRevision(needing: target.name) }
            let revisions = Set(mutations.filter(needsIt).compactMap { $0.target?.name })
            return mutations.filter { !needsIt($0) && !$0.createsUpdate(naming: revisions) }[...]
        default: return []
        }
    }

    /// Returns the wait for the site to accept a write that it has rejected, or `nil` if the error is transient.
    public static func wait(after error: any Error, to rejected: Mutation) -> Wait? {
        guard let status = error as? StatusError, var wait = Wait(refusalOf: rejected, because: status) else {
            return nil
        }
        switch rejected.target?.kind {
        case EdgeCluster.groupKind:
            wait.message += "; the site keeps its current spec"
            wait.unblockedBy =
                "the site is updated to a release of Corbel that accepts it, or the EdgeCluster is corrected at the hub"
        case Secret.groupKind: wait.message += "; updates that need it wait"
        default: break
        }
        return wait
    }

    /// Returns the hub's EdgeCluster after one of its hosts has written `reported` over it. Only the fields that
    /// an exchange reports are accepted, because an attacker who controls a host can write anything.
    public static func accepted(_ reported: EdgeCluster, over original: EdgeCluster) -> EdgeCluster {
        guard original.isRestored else {
            return original.owner == .site ? LinkMirror.observed(by: reported, in: original) : original
        }
        var updated = original
        updated.removeRestoreReport()
        // The leader may be a machine that the backup does not know.
        if reported.has(\.instances) { updated.instances = reported.instances }
        if reported.has(\.renamedHosts) { updated.renamedHosts = reported.renamedHosts }
        if let report = reported.restoreReport {
            updated.restoreReport = RestoreReport(cluster: report.cluster, missing: report.missing)
        }
        return updated
    }
}

extension Snapshot {
    /// The EdgeClusters that a site lacks although it has their Clusters. A Cluster without a revision was not
    /// created by Corbel, and the hub would deny a request for its EdgeCluster.
    var missingCopies: [ObjectKey] {
        list(Cluster.self).filter { $0.annotation(Annotation.revision) != nil }
            .map { EdgeCluster.key(namespace: $0.namespace, name: $0.name) }
            .filter { self[$0] == nil }
    }
}

extension Mutation {
    /// Whether this creates an update that names any of the revisions.
    func createsUpdate(naming revisions: Set<String>) -> Bool {
        guard case .create(let object) = self, object.hasKind(ClusterUpdate.groupKind) else { return false }
        return !revisions.isDisjoint(with: ClusterUpdate(object).revisions)
    }

    /// Whether this creates a revision with a variable or a layer whose values are in the Secret.
    fileprivate func createsRevision(needing secret: String) -> Bool {
        guard case .create(let object) = self, object.hasKind(ClusterRevision.groupKind) else { return false }
        let revision = ClusterRevision(object)
        return revision.variables.contains { $0.secret?.name == secret } || revision.secretNames.contains(secret)
    }
}
