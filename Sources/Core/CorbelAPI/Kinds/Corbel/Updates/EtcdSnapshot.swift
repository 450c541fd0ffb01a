/// A snapshot of a site's etcd, with the CAs and keys that a restore needs, in one encrypted archive.
///
/// A control-plane host takes it, writes the status at its site, and reports the object to the hub under the same
/// name. The hub's object has no owner and no cluster label, so that it outlives the site.
public struct EtcdSnapshot: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema(
            "spec", "The snapshot to take. Its name starts with the name of its cluster and a dot.", .required)
        public let clusterName = Field<String>(
            "spec.clusterName", "The name of the EdgeCluster.", .dnsLabel, .required, .immutable)
        public let hostName = Field<String>(
            "spec.hostName", "The control-plane host that has to take the snapshot. Can be set only at a site.",
            .dnsLabel, .omitEmpty)
        public let trigger = Field<Trigger>(
            "spec.trigger", "What caused the snapshot, which determines how long it is kept.", default: .request,
            .immutable)
        public let reason = Field<String?>("spec.reason", "Why the snapshot is taken.", .length(0...256))

        private let status = FieldSchema("status", "The snapshot that was taken.")
        public let phase = Field<Phase>("status.phase", "How far the snapshot has come.", ifAbsent: .pending)
        public let failure = Field<String?>(
            "status.failure", "Why the last attempt to take or copy the snapshot has failed. It is retried.",
            .length(0...2048))
        public let takenBy = Field<String?>("status.host", "The host that takes or has taken the snapshot.", .dnsLabel)
        public let startedAt = Field<Timestamp?>("status.startedAt", "When that host last started to take it.")
        public let completedAt = Field<Timestamp?>("status.completedAt", "When etcd was saved: the time of the data.")
        public let path = Field<String?>("status.path", "The path of the file on the host.", .length(0...1024))
        public let etcdRevision = Field<Int64?>("status.etcdRevision", "The etcd revision of the snapshot.")
        public let clusterRevision = Field<String?>(
            "status.clusterRevision", "The ClusterRevision that the cluster ran. The hub keeps it.", .length(0...253))
        public let kubernetesVersion = Field<String?>(
            "status.kubernetesVersion", "The Kubernetes version that the cluster ran.", .length(0...64))
        public let bytes = Field<Int64?>("status.bytes", "The size of the archive in bytes.")
        public let digest = Field<String?>(
            "status.digest", "The digest of the archive.", .pattern("^sha256:[0-9a-f]{64}$", "a SHA-256 digest"))
        public let recipient = Field<String?>(
            "status.recipient", "The public key to which the archive is encrypted.", .ageRecipient)
        public let bucket = Field<SnapshotBucket?>(
            "status.s3", "The bucket that has the archive. If unset, a stored archive is in the hub's registry.")
        public let siteID = Field<String?>(
            "status.siteID",
            "The UID of the site's copy of the EdgeCluster. It changes when the cluster is restored or created again.",
            .length(0...64))
        public let images = Field<[String]>(
            "status.images", "The images of the snapshot's revision, which a restore needs. The hub sets them.",
            .each(.length(0...1024)), .count(0...EtcdSnapshot.imageLimit), .omitEmpty)
        public let omission = Field<String?>(
            "status.omission", "What the archive lacks for a restore at a hub that does not have the cluster.",
            .length(0...2048))
        public let isKeyMissing = Field<Bool>(
            "status.keyMissing",
            "Whether the archive is encrypted neither to the hub's key nor to the cluster's `spec.backup.recipient`.",
            .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "EtcdSnapshot", plural: "etcdsnapshots",
        categories: ["corbel"],
        schema: schema("An encrypted snapshot of a cluster's etcd and CAs, from which the cluster can be restored."),
        columns: [
            .init("Cluster", field: fields.clusterName),
            .init("Trigger", field: fields.trigger),
            .init("Phase", field: fields.phase, otherwise: "Pending"),
            .init("Bytes", field: fields.bytes),
            .age,
            .init("Host", field: fields.takenBy, wide: true),
            .init("Revision", field: fields.clusterRevision, wide: true),
        ], selectableFields: [fields.clusterName.path])

    /// Keeps the hub's object until the site has removed its copies.
    public static let finalizer = "corbel.dev/snapshot-copies"
    /// The most snapshots that the hub has of one cluster.
    public static let countLimit = 100
    /// The most entries of `status.images`.
    public static let imageLimit = 1024
    /// The size of the largest archive in bytes: the 8 GiB that etcd recommends at most, and room for the rest.
    public static let sizeLimit: Int64 = 9 << 30

    public enum Trigger: String, CaseIterable, FieldValue {
        /// Kept until a user deletes it.
        case request = "Request"
        /// The newest `spec.backup.keep` are kept.
        case schedule = "Schedule"
        /// The newest three are kept.
        case update = "Update"
    }

    public enum Phase: String, CaseIterable, FieldValue {
        /// There is no archive yet.
        case pending = "Pending"
        /// The archive is only on the host that took it.
        case taken = "Taken"
        /// The archive is in the hub's registry or in a bucket.
        case stored = "Stored"
        /// The hub's registry no longer has the archive.
        case lost = "Lost"
    }

    /// Whether the archive is off its host, and is not being deleted.
    public var isRestorable: Bool { self.phase == .stored && !isDeleting }

    /// The time by which snapshots are ordered.
    public var time: Timestamp { self.completedAt ?? creationTimestamp ?? Timestamp(seconds: 0) }

    /// Records what the cluster runs. During an update, the host whose member was saved may be ahead of the cluster.
    /// One that is behind does not count: its revision lacks the later changes of layers, which a restore would undo.
    public mutating func recordVersions(of cluster: EdgeCluster, on machine: HostMachine) {
        let own = cluster.phase == .updating ? machine.running?.revision : nil
        let names: [String?] = [own, cluster.currentRevision]
        self.clusterRevision = names.compactMap(\.self).max {
            ObjectName.order(ofRevision: $0) < ObjectName.order(ofRevision: $1)
        }
        self.kubernetesVersion = machine.running?.kubernetesVersion
    }

    /// The problem with the name. A cluster's name has no dot, so no site can take a name that another needs.
    public var nameProblem: FieldError? {
        let prefix = ObjectName.snapshot("", of: self.clusterName)
        guard !name.hasPrefix(prefix) || name.utf8.count > 200 else { return nil }
        return .invalid(
            "metadata.name", .string(name), "must start with \"\(prefix)\", and have at most 200 characters")
    }
}

extension Sequence<EtcdSnapshot> {
    /// Returns the snapshots of a cluster, the newest first.
    public func newestFirst(of cluster: String) -> [EtcdSnapshot] {
        filter { $0.clusterName == cluster }.sorted { ($0.time, $0.name) > ($1.time, $1.name) }
    }
}
