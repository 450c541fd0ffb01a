import ClusterControllers
import CorbelAPI

/// Merges objects across the link between the hub and a site that owns its cluster. Specs flow down to the site, and
/// status flows up to the hub.
///
/// The site has copies of the EdgeCluster, its ClusterRevisions and its ClusterUpdates, under the same names. A status
/// has two writers, and each side keeps the fields that it writes. The options `.hubToSite` and `.siteToHub` in the
/// declarations of ``EdgeCluster`` say which those are.
enum LinkMirror {
    /// Returns an object to create in the other API server: without server-assigned metadata, without owners, whose
    /// UIDs differ there, and without status, which a create never writes. A Secret loses `immutable`, so that it can
    /// receive later values.
    static func copy<Kind: Resource>(_ object: Kind) -> Kind {
        var copy = object
        copy.removeServerAssignedMetadata()
        for field in ["deletionTimestamp", "deletionGracePeriodSeconds", "ownerReferences", "finalizers"] {
            copy.json["metadata", field] = nil
        }
        copy.removeStatus()
        copy.json["immutable"] = nil
        return copy
    }

    /// Returns the object with its ``SourceGeneration``.
    static func withSourceGeneration<Kind: Resource>(_ object: Kind) -> Kind {
        guard let source = SourceGeneration.annotation(for: object) else { return object }
        var annotated = object
        annotated.annotations[Annotation.sourceGeneration] = source
        return annotated
    }

    /// Returns the spec of a cluster as the site's API server stores it, which drops variables that are null. A copy
    /// that always differed from its original would be written in every exchange, which would hold back all updates.
    static func spec(of hub: EdgeCluster) -> JSONValue {
        var stored = hub
        if hub.has(\.variables) { stored.variables = hub.variables.filter { !$0.value.isNull } }
        return stored.spec.withWholeNumbersAsIntegers
    }

    /// Returns the site's EdgeCluster to create again after it was removed there. Its status follows.
    static func recreatedCopy(_ hub: EdgeCluster) -> EdgeCluster {
        var created = down(hub, into: copy(hub))
        created.removeStatus()
        return created
    }

    /// Returns the site's EdgeCluster with the hub's changes.
    static func down(_ hub: EdgeCluster, into site: EdgeCluster) -> EdgeCluster {
        var merged = site
        merged.spec = spec(of: hub)
        if let source = withSourceGeneration(hub).annotation(Annotation.sourceGeneration) {
            merged.annotations[Annotation.sourceGeneration] = source
        }
        merged.copyFields(synced: .hubToSite, from: hub)
        // A recreated copy also needs the fields that the site had reported before.
        if site.owner != .site { merged.copyFields(synced: .siteToHub, from: hub) }
        merged.removeRestoreReport()
        // Deleting the copy is not a request to delete the cluster, which would continue without its spec. Only the
        // end of an aborted pivot removes the finalizer: a cluster that is deleted takes its API server with it.
        if !site.isDeleting, !site.finalizers.contains(Finalizer.edgeCluster) {
            merged.finalizers.append(Finalizer.edgeCluster)
        }
        // Deleting the copy itself would remove it before its hosts are reset, and nothing would report that they are.
        if hub.isDeleting { merged.annotations[Annotation.deleting] = "" }
        return merged
    }

    /// Returns `merged` with the spec and the source generation of `site`.
    static func keepingSpec(of site: EdgeCluster, in merged: EdgeCluster) -> EdgeCluster {
        var kept = merged
        kept.spec = site.spec
        kept.annotations[Annotation.sourceGeneration] = site.annotation(Annotation.sourceGeneration)
        return kept
    }

    /// Returns the hub's EdgeCluster with the site's report, or `nil` if the report is of an older epoch than the
    /// hub's.
    static func up(_ site: EdgeCluster, into hub: EdgeCluster) -> EdgeCluster? {
        site.epoch < hub.epoch ? nil : observed(by: site, in: hub)
    }

    /// Returns the hub's EdgeCluster with the status fields that the site writes. The rest of `site` is ignored.
    static func observed(by site: EdgeCluster, in hub: EdgeCluster) -> EdgeCluster {
        var merged = hub
        merged.mergeSiteFields(from: site)
        // The hub shows such a site as shut down already. Its last reports would keep undoing that.
        if site.shutdown?.stage == .controlPlane, hub.reportedHealth != nil { merged.health = hub.health }
        merged.waits = hub.hubWaits + site.waits.filter { $0.author != EdgeCluster.hubWaitAuthor }
        return merged
    }

    /// Returns the site's Secret with the hub's data, for hosts that join later and for layers.
    static func down(_ hub: Secret, into site: Secret) -> Secret {
        var merged = site
        // Not `encodedData`, which would turn an absent map into an empty one.
        merged.json["data"] = hub.json["data"]
        return merged
    }

    /// Returns the site's ClusterUpdate with the hub's changes: plan, approval, pause, abort and the permission to
    /// retry. The phase Superseded also flows down; every other status is the site's.
    static func down(_ hub: ClusterUpdate, into site: ClusterUpdate) -> ClusterUpdate {
        var merged = site
        merged.spec = hub.spec
        merged.annotations = withSourceGeneration(hub).annotations
        if hub.phase == .superseded, merged.phase == .pendingApproval {
            merged.status = hub.status
        }
        return merged
    }

    /// Returns the hub's ClusterUpdate with the site's report. A superseded update stays superseded.
    static func up(_ site: ClusterUpdate, into hub: ClusterUpdate) -> ClusterUpdate {
        guard hub.phase != .superseded || site.phase == .superseded, site.hasStatus else { return hub }
        var merged = hub
        merged.status = site.status
        // The value counts the site's generations. `kubectl wait` treats a status as stale if it observed fewer than
        // the object has.
        merged.removeObservedGeneration()
        return merged
    }
}
