import CorbelAPI

/// The data that flows over the link between the hub and a site that runs its cluster: intent flows down,
/// observations flow up.
///
/// The site has copies of the EdgeCluster, its ClusterRevisions and its ClusterUpdates under their own names. A copy
/// has the spec of the original and, in a status with two writers, each side's own fields.
enum LinkMirror {
    /// Fields of an EdgeCluster's status that the hub decides.
    static let hubFields = [
        "pools", "observedGeneration", "latestRevision", "epoch", "plane", "authority", "pivot", "phase", "takenBack",
        "openUpdates", "hostsInMaintenance", "revokedHosts",
    ]
    /// Fields that the site reports.
    static let siteFields = [
        "members", "controlPlaneMembers", "membersGeneration", "hosts", "readyHosts", "kubernetesVersion", "health",
        "layers", "currentRevision", "site", "etcdLeader", "handedBack", "certificates",
    ]

    /// Returns an object as it is created in the other plane: without the fields that its own plane assigned, without
    /// owners, whose UIDs differ there, and without a status, which a create request never writes. A Secret loses
    /// `immutable`, so that it can receive later values.
    static func copy<Kind: Resource>(_ object: Kind) -> Kind {
        var copy = object
        for field in [
            "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
            "deletionGracePeriodSeconds", "ownerReferences", "finalizers", "managedFields",
        ] {
            copy.json["metadata", field] = nil
        }
        copy.json["status"] = nil
        copy.json["immutable"] = nil
        return copy
    }

    /// Returns the object annotated with its generation and the time of its creation, which its copies keep: a restored
    /// hub needs them. An object that was deleted and created again has no higher generation.
    static func told<Kind: Resource>(_ object: Kind) -> Kind {
        guard object.generation > 0 else { return object }
        var told = object
        let created = object.json["metadata", "creationTimestamp"]?.stringValue
        told.annotations[Annotation.told] = String(object.generation) + (created.map { "/\($0)" } ?? "")
        return told
    }

    /// Returns the spec of a cluster as the site's API server stores it, which drops variables that are null. A copy
    /// that differed from its original would be written in every exchange, and no update would follow it.
    static func spec(of hub: EdgeCluster) -> JSONValue? {
        guard var spec = hub.json["spec"]?.withWholeNumbersAsIntegers else { return nil }
        if let variables = spec["variables"]?.objectValue {
            spec["variables"] = .object(variables.compactMapValues { $1.isNull ? nil : $1 })
        }
        return spec
    }

    /// Returns the site's EdgeCluster to create again after it was removed there. Its status follows.
    static func anew(_ hub: EdgeCluster) -> EdgeCluster {
        var made = down(hub, into: copy(hub))
        made.json["status"] = nil
        return made
    }

    /// Returns the site's EdgeCluster with the hub's changes.
    static func down(_ hub: EdgeCluster, into site: EdgeCluster) -> EdgeCluster {
        var merged = site
        merged.json["spec"] = spec(of: hub)
        if let version = told(hub).annotation(Annotation.told) { merged.annotations[Annotation.told] = version }
        // A new copy has yet to receive what its own site has reported.
        let fields = site.plane == .site ? hubFields : hubFields + siteFields + ["scaledPools"]
        for field in fields { merged.json["status", field] = hub.json["status", field] }
        merged.siteReport = nil
        // Deleting the copy is not a request to delete the cluster, which would continue without its intent. Only the
        // end of an aborted pivot removes the finalizer: a cluster that is deleted takes its API server with it.
        if !site.isDeleting, !site.finalizers.contains(Finalizer.edgeCluster) {
            merged.finalizers.append(Finalizer.edgeCluster)
        }
        // Deleting the copy itself would remove it before its hosts are reset, and nothing would report that they are.
        if hub.isDeleting { merged.annotations[Annotation.deleting] = "" }
        return merged
    }

    /// Returns an EdgeCluster for the site with the spec that the site has, and the generation of that spec.
    static func keepingSpec(of site: EdgeCluster, in merged: EdgeCluster) -> EdgeCluster {
        var kept = merged
        kept.json["spec"] = site.json["spec"]
        kept.annotations[Annotation.told] = site.annotation(Annotation.told)
        return kept
    }

    /// Returns the hub's EdgeCluster with the site's report, or `nil` if the report is of an older epoch than the
    /// hub's.
    static func up(_ site: EdgeCluster, into hub: EdgeCluster) -> EdgeCluster? {
        site.epoch < hub.epoch ? nil : observed(by: site, in: hub)
    }

    /// Returns the hub's EdgeCluster with what a site observes of it. The hub decides everything else in the
    /// report.
    static func observed(by site: EdgeCluster, in hub: EdgeCluster) -> EdgeCluster {
        var merged = hub
        for field in siteFields {
            merged.json["status", field] = site.json["status", field] ?? hub.json["status", field]
        }
        // The report replaces the whole field: it omits pools that are no longer scaled.
        merged.scaledPools = site.scaledPools
        let own = (hub.json["status", "waits"]?.arrayValue ?? []).filter {
            $0["by"]?.stringValue == EdgeClusterStatus.author
        }
        let reported = (site.json["status", "waits"]?.arrayValue ?? []).filter {
            $0["by"]?.stringValue != EdgeClusterStatus.author
        }
        merged.json["status", "waits"] = own.isEmpty && reported.isEmpty ? nil : .array(own + reported)
        return merged
    }

    /// Returns the site's Secret with the hub's changes: hosts that join later boot with it, and layers are
    /// applied again.
    static func down(_ hub: Secret, into site: Secret) -> Secret {
        var merged = site
        merged.json["data"] = hub.json["data"]
        return merged
    }

    /// Returns the site's ClusterUpdate with the hub's changes: plan, approval, pause, abort and the permission to
    /// retry. The phase Superseded also flows down; every other status is the site's.
    static func down(_ hub: ClusterUpdate, into site: ClusterUpdate) -> ClusterUpdate {
        var merged = site
        merged.json["spec"] = hub.json["spec"]
        merged.annotations = told(hub).annotations
        if hub.phase == .superseded, merged.phase == .pendingApproval {
            merged.json["status"] = hub.json["status"]
        }
        return merged
    }

    /// Returns the hub's ClusterUpdate with the site's report. One that the hub has superseded stays so.
    static func up(_ site: ClusterUpdate, into hub: ClusterUpdate) -> ClusterUpdate {
        guard hub.phase != .superseded || site.phase == .superseded, var status = site.json["status"] else {
            return hub
        }
        // The value counts the site's generations. `kubectl wait` treats a status as stale if it observed fewer than
        // the object has.
        status["observedGeneration"] = nil
        var merged = hub
        merged.json["status"] = status
        return merged
    }
}
