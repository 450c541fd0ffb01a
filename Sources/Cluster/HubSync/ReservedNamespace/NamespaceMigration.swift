import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Decides when a site of 0.1.0 moves to the ``ReservedNamespace``, and which objects move. The project's namespace
/// also has those of applications.
public enum NamespaceMigration {
    /// The kinds that may move.
    public static let kinds =
        ResourceRegistry.site.definitions.filter {
            $0.isNamespaced && ReservedNamespace.groups.contains($0.groupKind.group)
        }.map(\.groupKind) + [Secret.groupKind, ConfigMap.groupKind, Role.groupKind, RoleBinding.groupKind]
    /// The kinds that ``isDue(_:in:)`` reads.
    public static let inputs = [Cluster.groupKind, Machine.groupKind, HostMachine.groupKind, ClusterUpdate.groupKind]

    /// Whether all agents support the move, and nothing is under way that refers to a UID or may bring an agent back.
    public static func isDue(_ cluster: EdgeCluster, in site: Snapshot) -> Bool {
        let scope = ClusterScope(site, namespace: cluster.namespace, name: cluster.name)
        guard cluster.isAtSite, cluster.annotation(Annotation.deleting) == nil, cluster.fences.isEmpty,
            let outdated = cluster.outdatedAgents, scope.cluster?.isPaused == false
        else { return false }
        // A halted or aborted update may have given all hosts an agent that the current revision lacks.
        let isUnfinished = scope.updates.contains {
            $0.mayBeUnderWay || $0.startedAt != nil && $0.fromRevision == cluster.currentRevision
        }
        return !isUnfinished && !scope.machines.contains { $0.isDeleting }
            && scope.hostMachines.allSatisfy { $0.hasJoined && !$0.isDeleting && !outdated.contains($0.hostName) }
    }

    /// Returns those objects of one namespace that Corbel has created for a cluster, owners first.
    public static func objects(of cluster: String, among all: [Unstructured]) -> [Unstructured] {
        OwnerGraph(all.filter { $0.label(OutdatedAgentCopies.label) == nil && isOwn($0, cluster) }).ownersFirst
    }

    private static func isOwn(_ object: Unstructured, _ cluster: String) -> Bool {
        let isLabelled = object.label(WellKnown.clusterName) == cluster
        if let layer = object.label("corbel.dev/layer") {
            return object.hasKind(ConfigMap.groupKind) && object.name == ObjectName.inventory(layer, of: cluster)
        }
        switch object.groupKind {
        case ConfigMap.groupKind: return false
        case Cluster.groupKind: return object.name == cluster
        case Role.groupKind, RoleBinding.groupKind: return isLabelled && object.name.hasPrefix("corbel:host:")
        case Secret.groupKind:
            if object.name.hasPrefix("\(cluster).earlier.") { return true }
            // The cluster may no longer name a Secret that was once copied from the hub.
            let managers = (object.json["metadata", "managedFields"]?.arrayValue ?? []).map { $0["manager"] }
            return managers.contains("pivot") || managers.contains("site-link")
                || [ObjectName.joinSecret(cluster), ObjectName.rotationSecret(cluster)].contains(object.name)
                    && isLabelled
                || object.controllerReference?.groupKind == HostConfig.groupKind
        default: return isLabelled || object.groupKind.group == APIGroup.corbel
        }
    }

    /// Returns the copy of an object for the reserved namespace, with its status.
    ///
    /// - Parameter uids: The UIDs of the copies so far, by those of their originals.
    public static func copy(_ original: Unstructured, uids: [String: String]) -> Unstructured {
        var copy = LinkMirror.copy(original)
        copy.json["status"] = original.json["status"]
        copy.finalizers = original.finalizers
        copy.ownerReferences = original.ownerReferences.compactMap { reference in
            guard let uid = uids[reference.uid] else { return nil }
            var rewritten = reference
            rewritten.uid = uid
            return rewritten
        }
        if original.hasKind(ConfigMap.groupKind) {
            copy.annotations[Annotation.created] = original.creationTimestamp?.rfc3339
        }
        guard original.hasKind(EdgeCluster.groupKind) else { return ReservedNamespace.stored(copy) }
        var cluster = EdgeCluster(copy)
        cluster.exposedCAGeneration = cluster.caRotation.generation
        return ReservedNamespace.stored(Unstructured(cluster))
    }
}
