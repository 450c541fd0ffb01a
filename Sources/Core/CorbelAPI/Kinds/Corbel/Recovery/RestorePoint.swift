/// The snapshot that a cluster was last restored from, or is being restored from: `EdgeCluster.status.restoredFrom`.
///
/// The hub sets it in the write that takes the cluster back from its site. A force-detach removes it.
public struct RestorePoint: NestedObject {
    public final class Fields: Sendable {
        public let restoreName = Field<String>("restoreName", "The name of the ClusterRestore.")
        public let id = Field<String>("id", "The UID of the ClusterRestore, under which the host has prepared.")
        public let snapshotName = Field<String>("snapshotName", "The name of the EtcdSnapshot.")
        public let snapshotTime = Field<Timestamp?>("snapshotTime", "When the snapshot was taken.")
        public let revision = Field<String>(
            "revision", "The ClusterRevision of the snapshot. The cluster starts with a copy of it in the new epoch.")
        public let hostName = Field<String>("hostName", "The host on which the cluster starts.")
        public let lostHosts = Field<[String]>(
            "lostHosts", "The lost hosts that have not been reset yet. They are fenced, and not waited for.",
            .hostNames, .omitEmpty)
        public let awaitsPreparation = Field<Bool>(
            "awaitsPreparation", "Whether the first host is a new machine that has yet to prepare the snapshot.",
            .omitEmpty)
        public let instances = Field<[InstanceRecord]>(
            "instances", "The provider's machines that the cluster had. They keep their disks, and join again.",
            .count(0...2 * EdgeCluster.hostLimit), .omitEmpty)
        public let epoch = Field<Int>(
            "epoch", "The epoch in which the hub provisions the cluster. Objects of earlier epochs are obsolete.",
            .counter)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The name of the copy of `revision` that the cluster starts with: the first revision of `epoch`.
    public var firstRevision: String {
        let digest = ObjectName.digest(ofRevision: self.revision)
        return "\(ObjectName.cluster(ofRevision: self.revision))-\(self.epoch)-1-\(digest)"
    }
}

extension EdgeCluster {
    /// The snapshot that the cluster has to start from; `nil` if there is none, or once the site owns the cluster.
    public var pendingRestore: RestorePoint? { isAtSite ? nil : self.restoredFrom }

    /// Whether a host was lost in a restore, and may still run the former cluster.
    public func isFenced(_ host: String) -> Bool { self.restoredFrom?.lostHosts.contains(host) ?? false }
}
