import ControlLoop
import CorbelAPI

/// Watches that reconcilers of a cluster share.
///
/// Most status writes are for display, not for other reconcilers. A change to nothing but such fields wakes no other
/// reconciler; otherwise every message about one host would cause all hosts to be reconciled.
enum Watching {
    /// The fields of status that no reconciler decides on.
    private static let displayFields: [GroupKind: [String]] = [
        EdgeCluster.groupKind: [
            "certificates", "conditions", "etcdLeader", "health", "hosts", "layers", "phase", "readyHosts",
        ],
        Cluster.groupKind: ["controlPlane", "workers"],
        EdgeControlPlane.groupKind: ["etcd", "versions"],
    ]

    /// Changes that matter to reconcilers which count machines: whether a machine serves.
    static let machineReadiness = ChangePredicate.intent { machine in
        ["Ready", "Available", "UpToDate"].map { .bool(machine.isTrue($0)) }
    }

    /// Changes that matter to reconcilers which only read whether an object exists.
    static let presence = ChangePredicate.matching { $0.old == nil || $0.new == nil }

    /// Changes that matter to reconcilers which only read whether a node is healthy, and whether it is being drained.
    static let nodeReadiness = ChangePredicate.matching { change in
        guard let old = change.old, let new = change.new else { return true }
        return old.condition("Ready") != new.condition("Ready")
            || old.annotation(Annotation.cordonedBy) != new.annotation(Annotation.cordonedBy)
    }

    /// Wakes the primary objects of the cluster that an object belongs to.
    static func cluster(
        of kind: GroupKind, _ predicate: ChangePredicate? = nil, wakes primary: GroupKind
    ) -> WatchedKind {
        watch(kind, predicate) { clusterMates(of: $0, among: primary, in: $1) }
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
            affects: { clusterMates(of: $0, among: primary, in: $1) })
    }

    /// Wakes reconcilers that let hosts join and leave when the phase of an update changes or it is aborted.
    static func progress(ofUpdatesThatWake primary: GroupKind) -> WatchedKind {
        cluster(of: ClusterUpdate.self, wakes: primary) { update -> [JSONValue] in
            [.string(update.phase.rawValue), .bool(update.isAborted)]
        }
    }

    private static func clusterMates(
        of object: Unstructured, among primary: GroupKind, in snapshot: Snapshot
    ) -> [ObjectKey] {
        let (cluster, namespace) = (clusterName(of: object, ofKind: object.groupKind), object.namespace)
        return snapshot.list(primary, namespace: namespace).compactMap { mate in
            guard clusterName(of: mate, ofKind: primary) == cluster else { return nil }
            return ObjectKey(primary, namespace: namespace, name: mate.name)
        }
    }

    /// Wakes every primary object: for kinds that name no cluster, such as Nodes, at a site, which has one cluster.
    static func everything(
        of kind: GroupKind, _ predicate: ChangePredicate? = nil, wakes primary: GroupKind
    ) -> WatchedKind {
        watch(kind, predicate) { _, snapshot in
            snapshot.list(primary).map { ObjectKey(primary, namespace: $0.namespace, name: $0.name) }
        }
    }

    /// Wakes the primary object with the same name.
    static func namesake(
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
        WatchedKind(
            kind, predicate: predicate ?? .ignoring(status: (displayFields[kind] ?? []) + ["waits"]), affects: affects)
    }

    private static func clusterName(of object: Unstructured, ofKind kind: GroupKind) -> String {
        if kind == Cluster.groupKind || kind == EdgeCluster.groupKind { return object.name }
        return object.label(WellKnown.clusterName) ?? object.json["spec", "clusterName"]?.stringValue ?? ""
    }
}
