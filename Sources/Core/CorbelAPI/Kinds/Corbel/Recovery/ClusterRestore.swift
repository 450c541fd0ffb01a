/// A request to bring a cluster back from an ``EtcdSnapshot``, and its progress. It exists only at the hub.
///
/// The cluster comes back on the hosts that its pools name, with the CAs, the Kubernetes objects and the revision of
/// the snapshot. Deleting the ClusterRestore cancels it while it is `Preparing`, and is refused in the next two phases.
public struct ClusterRestore: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "What to restore, and where.", .required)
        public let clusterName = Field<String>(
            "spec.clusterName", "The name of the EdgeCluster.", .dnsLabel, .required, .immutable)
        public let snapshotName = Field<String>(
            "spec.snapshotName", "The name of the EtcdSnapshot.", .length(1...253), .required, .immutable)
        public let hostName = Field<String>(
            "spec.hostName", "The host of the control plane's pool on which the cluster starts.", .dnsLabel, .required,
            .immutable)
        public let lostHosts = Field<[String]>(
            "spec.lostHosts",
            "The hosts that the restore does not wait for. They are reset when they return. Hosts can be added later.",
            .each(.dnsLabel), .set, .count(0...EdgeCluster.hostLimit), .omitEmpty)
        public let keySecret = Field<String?>(
            "spec.keySecretName",
            "The Secret whose entry `identity` opens the snapshot; if unset, that with the hub's key. If the restore "
                + "owns the Secret, the hub deletes it after use.",
            .length(1...253), .immutable)
        public let restoresVolumes = Field<Bool>(
            "spec.volumes",
            "Whether each volume that has a backup gets the data of its newest one, and loses its present data.",
            .omitEmpty, .immutable)

        private let status = FieldSchema("status", "The progress of the restore.")
        private let waits = RecordedWait.statusField
        public let phase = Field<Phase>("status.phase", "The phase of the restore.", ifAbsent: .preparing)
        public let message = Field<String>("status.message", "Why the restore has failed.", .omitEmpty)
        public let request = Field<RestoreRequest?>(
            "status.request", "What the first host has to prepare. Removed once the site owns the cluster.")
        public let point = Field<RestorePoint?>(
            "status.point", "What the cluster comes back as. Set when the restore can no longer be cancelled.")
        public let completedAt = Field<Timestamp?>("status.completedAt", "When the restore completed or failed.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterRestore", plural: "clusterrestores",
        categories: ["corbel"],
        schema: schema("A request to bring a cluster back from a snapshot of its etcd. It resets all its hosts."),
        columns: [
            .init("Cluster", field: fields.clusterName),
            .init("Snapshot", field: fields.snapshotName),
            .init("Phase", field: fields.phase, otherwise: fields.phase.absentValue.encodedField),
            .age,
            .init("Host", field: fields.hostName, wide: true),
        ], selectableFields: [fields.clusterName.path])

    /// The phases of a restore, in order.
    public enum Phase: String, CaseIterable, FieldValue {
        /// The first host proves that it can restore the snapshot. Nothing else has changed.
        case preparing = "Preparing"
        /// The hub takes the cluster back from its site, and resets the hosts that are not lost.
        case resetting = "Resetting"
        /// The first host starts the cluster from the snapshot, and the others join.
        case provisioning = "Provisioning"
        /// Every host that is not lost is ready.
        case completed = "Completed"
        /// The preparation has failed, or another restore or a force-detach has taken the place of this one.
        case failed = "Failed"
    }

    /// The name of the Secret whose entry ``SnapshotKeyEntry/identity`` opens the snapshot.
    public var keySecretName: String { self.keySecret ?? ObjectName.snapshotKey(self.clusterName) }

    /// Whether this restore was created before `other`. Of two restores of a cluster, the later one counts.
    public func precedes(_ other: ClusterRestore) -> Bool {
        (creationTimestamp?.microseconds ?? 0, name) < (other.creationTimestamp?.microseconds ?? 0, other.name)
    }

    /// Whether the restore will never take another step.
    public var isFinal: Bool { self.phase == .completed || self.phase == .failed }

    /// Whether the restore has begun to change the cluster, and has not ended.
    public var isUnderWay: Bool { self.phase == .resetting || self.phase == .provisioning }
}
