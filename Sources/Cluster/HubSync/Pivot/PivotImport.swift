import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// The site's side of the pivot, driven by the agent of the first control-plane host against its own API server.
///
///     hub's step         the site has                   next
///     Sealed, Imported   no namespace                   create it
///     Sealed, Imported   missing objects                create them, owners first, all paused by their Cluster
///     Sealed, Imported   objects that differ            update specs, then statuses
///     Sealed, Imported   exactly the bundle             report its digest, and wait for the commit
///     Committed          a copy with a higher epoch     finished: a restored hub has taken over
///     Committed          a copy that the hub owns       write `owner` and `epoch` into its status
///     Committed          a paused Cluster               unpause it
///     Committed          an unpaused Cluster            report the release
///     Released, Deleted  -                              finished
///     Aborted            paused copies                  remove finalizers, then delete, owners last
///     Aborted            nothing                        finished
///
/// Decides from the current state alone: after a crash, the same inputs give the same step.
public struct PivotImport: Sendable {
    public enum Step: Sendable, Hashable {
        /// Perform these writes, then read the site's objects again for the next step.
        case write([Mutation])
        /// Report the digest of the site's objects to the hub. Idempotent.
        case report(digest: String)
        /// Report to the hub that the site's objects are no longer paused.
        case reportRelease
        case wait(Wait)
        case finished
    }

    private let bundle: PivotBundle
    private let cluster: EdgeCluster
    private let status: PivotStatus
    private let site: Snapshot

    /// - Parameters:
    ///   - cluster: The EdgeCluster as stored at the hub, with the pivot's status.
    ///   - site: The site's objects of the bundle's kinds.
    public init?(bundle: PivotBundle, cluster: EdgeCluster, site: Snapshot) {
        guard let status = PivotStatus(of: cluster) else { return nil }
        self.bundle = bundle
        self.cluster = cluster
        self.status = status
        self.site = site
    }

    /// What the agent does next.
    public var next: Step {
        switch status.step {
        case .sealed, .imported: importStep
        case .committed: releaseStep
        case .released, .deleted: .finished
        case .aborted: abortStep
        }
    }

    private var siteCluster: EdgeCluster? {
        site.get(EdgeCluster.self, namespace: cluster.namespace, name: cluster.name)
    }

    /// Whether the site has passed a commit of this epoch or a later one: nothing older may change it.
    private var siteIsAhead: Bool {
        guard let siteCluster else { return false }
        return siteCluster.owner == .site && siteCluster.epoch >= status.epoch
    }

    private var importStep: Step {
        if siteIsAhead { return .finished }
        if let namespace = missingNamespace { return .write([.create(Unstructured(namespace))]) }
        let mutations = creations ?? corrections
        if !mutations.isEmpty { return .write(mutations) }
        let digest = bundle.asStored(at: site).digest
        guard digest == status.digest else {
            return .wait(
                Wait(
                    .pivotDigest, "the bundle is older than the one that the hub has sealed", on: cluster.key,
                    unblockedBy: "the bundle is fetched again"))
        }
        guard status.importedDigest != digest else {
            return .wait(
                Wait(
                    .pivotCommit, "the hub has not committed the pivot yet", on: cluster.key,
                    unblockedBy: "the site is connected to the hub"))
        }
        return .report(digest: digest)
    }

    private var missingNamespace: Namespace? {
        let present: Namespace? = site.get(Namespace.self, name: cluster.namespace)
        return present == nil ? Namespace(name: cluster.namespace) : nil
    }

    /// The creation of every missing object whose owners exist, or `nil` if none is missing. Owned objects wait until
    /// the UIDs of their owners are known.
    private var creations: [Mutation]? {
        let missing = (bundle.copied + bundle.moved).filter { site[$0.key] == nil }
        guard !missing.isEmpty else { return nil }
        let absent = Set(missing.map(\.key))
        return missing.filter { object in
            object.ownerReferences.allSatisfy { !absent.contains(key(of: $0, from: object)) }
        }.map { .create(stripped(withOwners($0))) }
    }

    /// Updates for objects that differ from the bundle: everything but the status first, then the status.
    private var corrections: [Mutation] {
        (bundle.copied + bundle.moved).compactMap { object in
            guard let stored = site[object.key] else { return nil }
            let wanted = merged(withOwners(object), into: stored)
            if !equalsExceptStatus(wanted, stored) { return .update(wanted) }
            let isCopy = bundle.copied.contains { $0.key == object.key }
            return isCopy || wanted.json["status"] == stored.json["status"] ? nil : .updateStatus(wanted)
        }
    }

    private var releaseStep: Step {
        guard let stored = siteCluster else { return .wait(lostWait) }
        // A restored hub has replaced the hub that committed this pivot. The epoch must not decrease.
        guard stored.epoch <= status.epoch else { return .finished }
        if stored.owner != .site || stored.epoch != status.epoch {
            var released = stored
            if stored.owner == .site {
                // The hub was restored and has taken over the site's state, so only the epoch is new.
                released.epoch = status.epoch
                return .write([.updateStatus(Unstructured(released))])
            }
            released.status = cluster.status
            // The hub reports its own waits; nothing here would ever remove them.
            released.waits = []
            released.openUpdates = []
            return .write([.updateStatus(Unstructured(released))])
        }
        guard var paused: Cluster = site.get(Cluster.self, namespace: cluster.namespace, name: cluster.name),
            paused.isPaused
        else {
            return .reportRelease
        }
        paused.isPaused = false
        return .write([.update(Unstructured(paused))])
    }

    private var lostWait: Wait {
        Wait(
            .pivotLost, "the pivot was committed, but the site has no EdgeCluster \(cluster.name)", on: cluster.key,
            unblockedBy: "the site's etcd is restored from a snapshot, or the EdgeCluster is deleted and created again")
    }

    private var abortStep: Step {
        if siteIsAhead { return .finished }
        if var copy = siteCluster, !copy.finalizers.isEmpty {
            // Without finalizers, the EdgeCluster is deleted together with the other objects. While it exists,
            // reconcilers would create them again.
            copy.finalizers = []
            return .write([.update(Unstructured(copy))])
        }
        // Delete what the site has, not only what the hub seals: objects may have been deleted at the hub
        // since. Secrets that the site created itself stay.
        let copies = PivotBundle(of: cluster, in: site)
        let sealed = Set((bundle.copied + bundle.moved).map(\.key))
        let stored = (copies.copied + copies.moved).reversed().filter {
            sealed.contains($0.key) || $0.groupKind != Secret.groupKind
        }.compactMap { site[$0.key] }
        let mutations = stored.compactMap { object -> Mutation? in
            if object.isDeleting && object.finalizers.isEmpty { return nil }
            if object.finalizers.isEmpty {
                return .delete(object.key, uid: object.uid, resourceVersion: object.resourceVersion)
            }
            var stripped = object
            stripped.finalizers = []
            return .update(stripped)
        }
        return mutations.isEmpty ? .finished : .write(mutations)
    }
}

// Adapting the hub's objects to the site's API server.
extension PivotImport {
    private func key(of reference: OwnerReference, from object: Unstructured) -> ObjectKey {
        ObjectKey(reference.groupKind, namespace: object.namespace, name: reference.name)
    }

    /// Returns the object with the UIDs that its owners have at the site, and without owners that are missing there.
    private func withOwners(_ object: Unstructured) -> Unstructured {
        var moved = object
        moved.ownerReferences = object.ownerReferences.compactMap { reference in
            guard let owner = site[key(of: reference, from: object)] else { return nil }
            var rewritten = reference
            rewritten.uid = owner.uid
            return rewritten
        }
        return moved
    }

    private func stripped(_ object: Unstructured) -> Unstructured {
        var stripped = object
        stripped.removeServerAssignedMetadata()
        return stripped
    }

    /// Returns the object's content with the identity that it has at the site, and with a replica count that a user
    /// has set there.
    private func merged(_ object: Unstructured, into stored: Unstructured) -> Unstructured {
        var merged = object
        for field in Unstructured.serverAssignedMetadata {
            merged.json["metadata", field] = stored.json["metadata", field]
        }
        if PoolScale.isRequested(in: stored) { merged.copyReplicas(from: stored) }
        return merged
    }

    private func equalsExceptStatus(_ left: Unstructured, _ right: Unstructured) -> Bool {
        var (one, other) = (left, right)
        one.removeStatus()
        other.removeStatus()
        return one == other
    }
}
