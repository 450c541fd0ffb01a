public import ControlLoop
public import CorbelAPI

/// Watches that reconcilers of a cluster share.
///
/// Most status writes are for display, not for other reconcilers. A change to nothing but such fields wakes no other
/// reconciler; otherwise every message about one host would cause all hosts to be reconciled.
public enum Watching {
    /// The fields of status that no reconciler decides on.
    private static let displayFields: [GroupKind: [String]] = {
        let edge = EdgeCluster.fields
        return [
            EdgeCluster.groupKind: [
                edge.certificates.key, FieldSchema.conditions.key, edge.datastoreLeader.key, edge.health.key,
                edge.healthChecks.key, edge.hostCount.key, edge.layers.key, edge.memberDetails.key, edge.phase.key,
                edge.readyHosts.key, edge.disruptions.key, edge.volumeSnapshots.key,
            ],
            Cluster.groupKind: [Cluster.fields.controlPlaneCounts.key, Cluster.fields.workerCounts.key],
            EdgeControlPlane.groupKind: [EdgeControlPlane.fields.datastore.key, ReplicaStatus.fields.versions.key],
        ]
    }()

    /// Passes changes to a Machine's spec, and to its Ready, Available and UpToDate conditions.
    static let machineReadiness = ChangePredicate.spec { machine in
        [ConditionType.ready, .available, .upToDate].map { .bool(machine.isTrue($0)) }
    }

    /// Passes only creations and deletions.
    static let presence = ChangePredicate.matching { $0.old == nil || $0.new == nil }

    /// Passes changes to a Node's Ready condition, to its first taints, and to the author of its cordon.
    static let nodeReadiness = ChangePredicate.matching { change in
        guard let old = change.old, let new = change.new else { return true }
        return old.condition(.ready) != new.condition(.ready)
            || AwaitedNodes.hasStarted(Node(old)) != AwaitedNodes.hasStarted(Node(new))
            || old.annotation(Annotation.cordonedBy) != new.annotation(Annotation.cordonedBy)
    }

    /// Wakes the primary objects of the cluster that an object belongs to.
    public static func cluster(
        of kind: GroupKind, _ predicate: ChangePredicate? = nil, wakes primary: GroupKind
    ) -> WatchedKind {
        watch(kind, predicate) { keysInCluster(of: $0, among: primary, in: $1) }
    }

    /// Wakes the primary objects of the cluster that an object belongs to, but only if the object appears, disappears
    /// or starts to be deleted, or the result of `reading` changes.
    static func cluster<Kind: TypedResource>(
        of _: Kind.Type, wakes primary: GroupKind,
        reading: @escaping @Sendable (Kind) -> some Equatable & Sendable
    ) -> WatchedKind {
        WatchedKind(
            Kind.groupKind,
            predicate: .matching { change in
                guard let old = change.old, let new = change.new, old.isDeleting == new.isDeleting else { return true }
                return reading(Kind(json: old.json)) != reading(Kind(json: new.json))
            },
            affects: { keysInCluster(of: $0, among: primary, in: $1) })
    }

    /// Wakes the primary objects of a cluster when one of its updates changes its phase or is aborted.
    static func updatePhase(wakes primary: GroupKind) -> WatchedKind {
        cluster(of: ClusterUpdate.self, wakes: primary) { update -> [JSONValue] in
            [.string(update.phase.rawValue), .bool(update.isAborted)]
        }
    }

    private static func keysInCluster(
        of object: Unstructured, among primary: GroupKind, in snapshot: Snapshot
    ) -> [ObjectKey] {
        let (cluster, namespace) = (clusterName(of: object, ofKind: object.groupKind), object.namespace)
        if primary == EdgeCluster.groupKind || primary == Cluster.groupKind {
            let key = ObjectKey(primary, namespace: namespace, name: cluster)
            return snapshot[key] == nil ? [] : [key]
        }
        return snapshot.list(primary, namespace: namespace).compactMap { candidate in
            guard clusterName(of: candidate, ofKind: primary) == cluster else { return nil }
            return ObjectKey(primary, namespace: namespace, name: candidate.name)
        }
    }

    /// Wakes every primary object. For kinds that name no cluster, such as Nodes: a site has only one cluster.
    static func everything(
        of kind: GroupKind, _ predicate: ChangePredicate? = nil, wakes primary: GroupKind
    ) -> WatchedKind {
        watch(kind, predicate) { _, snapshot in
            snapshot.list(primary).map { ObjectKey(primary, namespace: $0.namespace, name: $0.name) }
        }
    }

    /// Wakes the primary object with the same name.
    static func sameName(
        of kind: GroupKind, _ predicate: ChangePredicate? = nil, wakes primary: GroupKind
    ) -> WatchedKind {
        watch(kind, predicate) { object, _ in [ObjectKey(primary, namespace: object.namespace, name: object.name)] }
    }

    /// Wakes the machines that `concerns` selects, and those being deleted: a drain and the removal of an etcd member
    /// depend on other hosts too.
    static func machines(
        of kind: GroupKind, _ predicate: ChangePredicate? = nil,
        where concerns: @escaping @Sendable (Machine, Unstructured) -> Bool = { _, _ in false }
    ) -> WatchedKind {
        watch(kind, predicate) { object, snapshot in
            snapshot.list(Machine.self).filter { $0.isDeleting || concerns($0, object) }.map(\.key)
        }
    }

    private static func watch(
        _ kind: GroupKind, _ predicate: ChangePredicate?,
        affects: @escaping @Sendable (Unstructured, Snapshot) -> [ObjectKey]
    ) -> WatchedKind {
        let ignored = (displayFields[kind] ?? []) + [RecordedWait.statusField.key]
        return WatchedKind(kind, predicate: predicate ?? .ignoring(status: ignored), affects: affects)
    }

    private static func clusterName(of object: Unstructured, ofKind kind: GroupKind) -> String {
        if kind == Cluster.groupKind || kind == EdgeCluster.groupKind { return object.name }
        // Every kind that names its cluster in its spec does so at the same path.
        return object.label(WellKnown.clusterName) ?? Machine.fields.clusterName.value(in: object.json)
    }
}

extension WatchedKind {
    /// Makes a kind readable, without waking the reconciler.
    public init(reading kind: GroupKind) {
        self.init(kind, predicate: .matching { _ in false }, affects: { _, _ in [] })
    }
}
