import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Manages the hub's EtcdSnapshots of a cluster: creates the keys, applies the retention, and tells the site in
/// `status.snapshots` what to take and what to delete.
public struct SnapshotReconciler: Reconciler {
    /// Returns a new key pair of age, as text.
    public typealias KeyGenerator = @Sendable () -> (identity: String, recipient: String)
    /// Returns the value of `status.snapshots.origin`, given the cluster's Secret `CLUSTER.origin` if it has one.
    public typealias OriginSealer = @Sendable (EdgeCluster, Secret?, _ recipient: String) -> String?

    public let name = "etcd-snapshots"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate {
        .spec { object in
            let cluster = EdgeCluster(object)
            return [cluster.snapshotRequests.json, cluster.owner.encodedField, cluster.currentBackup.json]
        }
    }
    public var predicateForOthers: ChangePredicate { predicate }

    private let generateKey: KeyGenerator
    private let sealOrigin: OriginSealer

    public init(generateKey: @escaping KeyGenerator, sealOrigin: @escaping OriginSealer) {
        self.generateKey = generateKey
        self.sealOrigin = sealOrigin
    }

    public var watches: [WatchedKind] {
        let named = [EtcdSnapshot.groupKind, ClusterRestore.groupKind].map { kind in
            WatchedKind(kind) { object, _ in
                [EdgeCluster.key(namespace: object.namespace, name: object.spec["clusterName"]?.stringValue ?? "")]
            }
        }
        let keys = WatchedKind(Secret.groupKind) { secret, _ in
            let cluster = String(secret.name.prefix { $0 != "." })
            guard [ObjectName.snapshotKey(cluster), ObjectName.volumeKey(cluster)].contains(secret.name) else {
                return []
            }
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
        guard let stored, !stored.isDeleting, stored.hubMayAct else { return decision.outcome }

        let restores = snapshot.list(ClusterRestore.self, namespace: key.namespace).filter { !$0.isFinal }
        for expired in SnapshotRetention.expired(snapshots, of: stored)
        where !restores.contains(where: { $0.snapshotName == expired.name }) {
            decision.delete(expired)
        }
        var requests = stored.snapshotRequests
        requests.recipient = recipient(of: stored, in: snapshot, &decision)
        createVolumeKey(of: stored, in: snapshot, &decision)
        reportMissingKeys(of: snapshots, stored, in: snapshot, &decision)
        // An import creates the origin after the cluster.
        if let key = stored.currentBackup.recipient ?? requests.recipient, key != requests.originRecipient,
            !stored.awaitsRestore
        {
            let origin = snapshot.get(Secret.self, namespace: stored.namespace, name: ObjectName.origin(stored.name))
            requests.origin = sealOrigin(stored, origin, key)
            requests.originRecipient = requests.origin == nil ? nil : key
        }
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

    private func reportMissingKeys(
        of snapshots: [EtcdSnapshot], _ cluster: EdgeCluster, in snapshot: Snapshot, _ decision: inout Decision
    ) {
        let secret = snapshot.get(Secret.self, namespace: cluster.namespace, name: ObjectName.snapshotKey(cluster.name))
        let known = [secret?.snapshotRecipient, cluster.currentBackup.recipient]
        for stored in snapshots where stored.isRestorable && stored.recipient != nil && !decision.hasWritten(stored) {
            var checked = stored
            checked.isKeyMissing = !known.contains(stored.recipient)
            decision.updateStatus(checked, from: stored)
        }
    }

    /// Like the key pair, the Secret has no owner and is never deleted.
    private func createVolumeKey(of cluster: EdgeCluster, in snapshot: Snapshot, _ decision: inout Decision) {
        var secret = Secret(namespace: cluster.namespace, name: ObjectName.volumeKey(cluster.name))
        guard cluster.siteSecretNames.contains(secret.name), snapshot[secret.key] == nil else { return }
        // 240 random bits, without the prefix that would make it look like a key of age.
        let password = generateKey().identity.suffix(54)
        secret.encodedData = [VolumeBackupPolicy.passwordEntry: Base64.encode(Array(password.utf8))]
        secret.json["immutable"] = true
        decision.create(secret)
    }

    /// Returns the hub's public key once its Secret is stored; `nil` for a cluster that has its own.
    ///
    /// The Secret has no owner and is never deleted, because copies of the archives may exist anywhere.
    private func recipient(of cluster: EdgeCluster, in snapshot: Snapshot, _ decision: inout Decision) -> String? {
        guard cluster.currentBackup.recipient == nil else { return nil }
        let name = ObjectName.snapshotKey(cluster.name)
        if let secret = snapshot.get(Secret.self, namespace: cluster.namespace, name: name) {
            return secret.snapshotRecipient
        }
        let key = generateKey()
        decision.create(Secret(snapshotKeyOf: cluster, identity: key.identity, recipient: key.recipient))
        return nil
    }
}
