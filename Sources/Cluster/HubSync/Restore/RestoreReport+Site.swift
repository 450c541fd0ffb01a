import ClusterControllers
import ControlLoop
public import CorbelAPI

extension RestoreReport {
    /// Creates the next report of the site that has `copy` to the restored hub that has `original`.
    init(of copy: EdgeCluster, to original: EdgeCluster, hub: Snapshot, site: Snapshot) {
        var cluster = EdgeCluster(namespace: copy.namespace, name: copy.name)
        for key in [Annotation.sourceGeneration, Annotation.deleting] {
            cluster.annotations[key] = copy.annotation(key)
        }
        cluster.spec = copy.spec
        cluster.copyFields(synced: .hubToSite, from: copy)
        cluster.copyFields(synced: .siteToHub, from: copy)
        cluster.removeRestoreReport()
        self.init(cluster: cluster, missing: Self.missingObject(of: copy, at: original, hub: hub, site: site))
    }

    /// Returns the first revision that the hub lacks, or else the first update that it lacks or has in an older state.
    private static func missingObject(
        of copy: EdgeCluster, at original: EdgeCluster, hub: Snapshot, site: Snapshot
    ) -> Unstructured? {
        let revision = site.list(ClusterRevision.self, namespace: copy.namespace).first {
            $0.clusterName == copy.name && hub[$0.key] == nil
        }
        if let revision { return Unstructured(LinkMirror.copy(revision)) }
        guard copy.owner == .site else { return nil }
        for update in site.list(ClusterUpdate.self, namespace: copy.namespace) where update.clusterName == copy.name {
            let known = hub.get(ClusterUpdate.self, namespace: update.namespace, name: update.name)
            if let newer = newerVersion(of: update, than: known, epochs: (copy.epoch, original.epoch)) {
                return Unstructured(newer)
            }
        }
        return nil
    }

    /// Returns the update as the hub should have it, or `nil` if the hub already does.
    private static func newerVersion(
        of update: ClusterUpdate, than known: ClusterUpdate?, epochs: (site: Int, hub: Int)
    ) -> ClusterUpdate? {
        var wanted = LinkMirror.copy(update)
        guard let known else { return wanted }
        let source = update.annotation(Annotation.sourceGeneration)
        // The hub may have stored this spec with defaults that the site's lacks.
        let isAdopted = source != nil && known.annotation(Annotation.sourceGeneration) == source
        if isAdopted || !SourceGeneration(of: update).isAhead(of: known, epochs: epochs) { wanted.spec = known.spec }
        // Attempt numbers only increase, so the higher one is newer.
        if attempt(known) >= attempt(update) { wanted.annotations = known.annotations }
        wanted.annotations[Annotation.sourceGeneration] = source
        return wanted.spec == known.spec && attempt(wanted) == attempt(known) ? nil : wanted
    }

    private static func attempt(_ update: ClusterUpdate) -> Int {
        update.annotation(Annotation.retry).flatMap { Int($0) } ?? 1
    }
}

extension EdgeCluster {
    /// Whether a restored cluster was being deleted at the time of the backup, and its site runs a later cluster of the
    /// same name, which the deletion must not reach.
    public var siteRunsSuccessor: Bool {
        guard isDeleting, let report = self.restoreReport else { return false }
        return SourceGeneration(of: report.cluster).isSuccessor(of: self)
    }

    /// Removes `restoreReport`, and `pivot` too if it contained nothing else.
    public mutating func removeRestoreReport() {
        guard json[path: Self.fields.restoreReport.path] != nil else { return }
        self.restoreReport = nil
        if json[path: Self.fields.pivot.path]?.objectValue?.isEmpty == true { self.pivot = nil }
    }
}
