import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Manages the hub's EtcdSnapshots of a cluster: creates the key pair, applies the retention, and tells the site in
/// `status.snapshots` what to take and what to delete.
public struct SnapshotReconciler: Reconciler {
    /// Returns a new key pair of age, as text.
    public typealias KeyGenerator = @Sendable () -> (identity: String, recipient: String)

    public let name = "etcd-snapshots"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate {
        .spec { [EdgeCluster($0).snapshotRequests.json, EdgeCluster($0).owner.encodedField] }
    }
    public var predicateForOthers: ChangePredicate { predicate }

    private let generateKey: KeyGenerator

    public init(generateKey: @escaping KeyGenerator) { self.generateKey = generateKey }

    public var watches: [WatchedKind] {
        let named = [EtcdSnapshot.groupKind, ClusterRestore.groupKind].map { kind in
            WatchedKind(kind) { object, _ in
                [EdgeCluster.key(namespace: object.namespace, name: object.spec["clusterName"]?.stringValue ?? "")]
            }
        }
        let keys = WatchedKind(Secret.groupKind) { secret, _ in
            let cluster = String(secret.name.prefix { $0 != "." })
            guard secret.name == ObjectName.snapshotKey(cluster) else { return [] }
            return [EdgeCluster.key(namespace: secret.namespace, name: cluster)]
        }
        return named + [keys]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now _: Timestamp) -> Outcome {
        let stored = snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name)
        let snapshots = snapshot.list(EtcdSnapshot.self, namespace: key.namespace, with: .cluster, key.name)
            .newestFirst(of: key.name)
        var decision = Decision()
        // Without a site, nobody would confirm the deletion.
        for deleted in snapshots where deleted.isDeleting {
            guard stored == nil || (stored?.isAtSite == false && deleted.phase == .pending) else { continue }
            decision.removeFinalizer(EtcdSnapshot.finalizer, from: deleted)
        }
        guard let stored, !stored.isDeleting, !stored.isRestored, !stored.isMoving else { return decision.outcome }

        let restores = snapshot.list(ClusterRestore.self, namespace: key.namespace).filter { !$0.isFinal }
        for expired in SnapshotRetention.expired(snapshots, under: stored.backup)
        where !restores.contains(where: { $0.snapshotName == expired.name }) {
            decision.delete(expired)
        }
        var requests = SnapshotRequests()
        requests.recipient = recipient(of: stored, in: snapshot, &decision)
        requests.requested = snapshots.filter { !$0.isDeleting && $0.phase == .pending && $0.trigger == .request }
            .map(\.name).sorted()
        requests.deleted = snapshots.filter { $0.isDeleting && $0.finalizers.contains(EtcdSnapshot.finalizer) }
            .map(\.name).sorted()
        requests.isFull = snapshots.count >= EtcdSnapshot.countLimit
        guard requests != stored.snapshotRequests else { return decision.outcome }
        var cluster = stored
        cluster.snapshotRequests = requests
        decision.updateStatus(cluster, from: stored)
        return decision.outcome
    }

    /// Returns the hub's public key once its Secret is stored; `nil` for a cluster that has its own.
    ///
    /// The Secret has no owner and is never deleted, because copies of the archives may exist anywhere.
    private func recipient(of cluster: EdgeCluster, in snapshot: Snapshot, _ decision: inout Decision) -> String? {
        guard cluster.backup.recipient == nil else { return nil }
        let name = ObjectName.snapshotKey(cluster.name)
        if let secret = snapshot.get(Secret.self, namespace: cluster.namespace, name: name) {
            let bytes = secret.encodedData[SnapshotKeyEntry.recipient].flatMap { Base64.decode($0) }
            return bytes.map { String(decoding: $0, as: UTF8.self) }
        }
        let key = generateKey()
        var secret = Secret(namespace: cluster.namespace, name: name)
        secret.encodedData = [SnapshotKeyEntry.identity: key.identity, SnapshotKeyEntry.recipient: key.recipient]
            .mapValues { Base64.encode(Array($0.utf8)) }
        secret.json["immutable"] = true
        decision.create(secret)
        return nil
    }
}
