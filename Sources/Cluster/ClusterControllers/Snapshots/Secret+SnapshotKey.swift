public import CorbelAPI

extension Secret {
    /// Creates the Secret with the hub's key pair for a cluster's snapshots.
    public init(snapshotKeyOf cluster: EdgeCluster, identity: String, recipient: String) {
        self.init(namespace: cluster.namespace, name: ObjectName.snapshotKey(cluster.name))
        self.encodedData = [SnapshotKeyEntry.identity: identity, SnapshotKeyEntry.recipient: recipient]
            .mapValues { Base64.encode(Array($0.utf8)) }
        json["immutable"] = true
    }

    /// The private key in such a Secret.
    public var snapshotIdentity: String? { entry(SnapshotKeyEntry.identity) }
    /// The public key in such a Secret.
    public var snapshotRecipient: String? { entry(SnapshotKeyEntry.recipient) }

    private func entry(_ key: String) -> String? {
        self.encodedData[key].flatMap { Base64.decode($0) }.map { String(repairing: $0) }
    }
}
