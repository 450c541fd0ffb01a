import ControlLoop
import CorbelAPI

/// A site's report to a restored hub, in `EdgeCluster.status.pivot.site`, which a host may write.
///
/// Missing revisions and updates come one per report, so that its size does not depend on how much was lost. The next
/// exchange reports the next one, and a report that names none is the last.
struct SiteReport: Sendable, Hashable {
    /// The site's copy: its spec, the generation of that spec, and the status fields that both planes write.
    var cluster: EdgeCluster
    /// A ClusterRevision or ClusterUpdate that the hub lacks, or has in an older state.
    var lacking: Unstructured?

    init(of held: EdgeCluster, to original: EdgeCluster, hub: Snapshot, site: Snapshot) {
        cluster = EdgeCluster(namespace: held.namespace, name: held.name)
        cluster.annotations = held.annotations.filter { [Annotation.told, Annotation.deleting].contains($0.key) }
        cluster.json["spec"] = held.json["spec"]
        for field in LinkMirror.hubFields + LinkMirror.siteFields + ["scaledPools"] {
            cluster.json["status", field] = held.json["status", field]
        }
        cluster.siteReport = nil
        let revision = site.list(ClusterRevision.self, namespace: held.namespace).first {
            $0.clusterName == held.name && hub[$0.key] == nil
        }
        lacking = revision.map { Unstructured(LinkMirror.copy($0)) }
        guard lacking == nil, held.plane == .site else { return }
        let epochs = (held.epoch, original.epoch)
        for update in site.list(ClusterUpdate.self, namespace: held.namespace) where update.clusterName == held.name {
            let known = hub.get(ClusterUpdate.self, namespace: update.namespace, name: update.name)
            lacking = Self.news(in: update, for: known, epochs: epochs)
            if lacking != nil { return }
        }
    }

    /// Returns the update as the hub should have it, or `nil` if the hub already does.
    private static func news(in update: ClusterUpdate, for known: ClusterUpdate?, epochs: (Int, Int)) -> Unstructured? {
        var wanted = LinkMirror.copy(update)
        guard let known else { return Unstructured(wanted) }
        let version = update.annotation(Annotation.told)
        // The hub may have stored this spec with defaults that the site's lacks.
        let isTaken = version != nil && known.annotation(Annotation.told) == version
        if isTaken || !isAhead(update, of: known, epochs: epochs) { wanted.json["spec"] = known.json["spec"] }
        // Attempt numbers only increase, so the higher one is newer.
        if attempt(known) >= attempt(update) { wanted.annotations = known.annotations }
        wanted.annotations[Annotation.told] = version
        return wanted.spec == known.spec && attempt(wanted) == attempt(known) ? nil : Unstructured(wanted)
    }

    private static func attempt(_ update: ClusterUpdate) -> Int {
        update.annotation(Annotation.retry).flatMap { Int($0) } ?? 1
    }

    /// Whether a copy received its spec from the original after the backup was made. A later spec is of an original
    /// that was created later, has a higher epoch, or a higher generation in the same epoch. A copy that does not
    /// record its generation counts as ahead, so that the site continues unchanged.
    static func isAhead(_ copy: some Resource, of original: some Resource, epochs: (site: Int, hub: Int)) -> Bool {
        if isOfLaterOriginal(copy, than: original) { return true }
        if epochs.site != epochs.hub { return epochs.site > epochs.hub }
        guard let generation = told(copy).first.flatMap({ Int($0) }) else { return true }
        return generation > original.generation
    }

    /// Whether the original was deleted after the backup was made, and a later one has the same name.
    static func isOfLaterOriginal(_ copy: some Resource, than original: some Resource) -> Bool {
        guard let known = original.creationTimestamp, let created = creation(ofOriginalOf: copy) else { return false }
        return created > known
    }

    /// Returns when the original was created from which a copy has received its spec.
    static func creation(ofOriginalOf copy: some Resource) -> Timestamp? {
        told(copy).last.flatMap(Timestamp.init(rfc3339:))
    }

    private static func told(_ copy: some Resource) -> [String] {
        (copy.annotation(Annotation.told) ?? "").split(separator: "/").map(String.init)
    }
}

extension SiteReport {
    init?(json: JSONValue) {
        guard let cluster = json["cluster"] else { return nil }
        self.cluster = EdgeCluster(json: cluster)
        lacking = json["lacking"].map(Unstructured.init(json:))
    }

    var json: JSONValue {
        var json: JSONValue = ["cluster": cluster.json]
        json["lacking"] = lacking?.json
        return json
    }
}

extension EdgeCluster {
    var siteReport: SiteReport? {
        get { json["status", "pivot", "site"].flatMap(SiteReport.init(json:)) }
        set {
            var pivot = json["status", "pivot"] ?? [:]
            guard newValue != nil || pivot["site"] != nil else { return }
            pivot["site"] = newValue?.json
            json["status", "pivot"] = pivot == [:] ? nil : pivot
        }
    }
}
