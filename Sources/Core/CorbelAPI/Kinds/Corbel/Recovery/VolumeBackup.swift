/// The backups of one PersistentVolumeClaim in the cluster's bucket. It exists only at the site, which creates it for
/// each claim that `spec.backup.volumes` selects. It outlives the claim, and a restore of the cluster.
public struct VolumeBackup: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The claim.", .required)
        public let claimNamespace = Field<String>(
            "spec.claimNamespace", "The namespace of the claim.", .dnsLabel, .required, .immutable)
        public let claimName = Field<String>(
            "spec.claimName", "The name of the claim.", .objectName, .required, .immutable)
        public let request = Field<String>(
            "spec.request", "Any text. Each new value asks for a backup now.", .length(0...64), .omitEmpty)

        private let status = FieldSchema("status", "The backups, and the outcome of the last attempt.")
        public let points = Field<[Point]>(
            "status.backups", "The newest backups in the bucket, the newest first.", .omitEmpty)
        public let attemptedAt = Field<Timestamp?>(
            "status.attemptedAt", "When the last backup started, or when it failed.")
        public let handledRequest = Field<String>(
            "status.handledRequest", "`spec.request` at the last attempt.", .omitEmpty)
        public let interruptedAt = Field<Timestamp?>(
            "status.interruptedAt", "When a backup gave way to a pod or to a restore. It is tried again soon.")
        public let failure = Field<String?>("status.failure", "Why the last attempt failed.")
        public let progress = Field<String?>("status.progress", "The current step of a backup that is running.")
        public let quiescedPod = Field<String?>(
            "status.quiescedPod", "The pod whose pre-backup hook may have run without its post-backup hook.")
        public let claimTemplate = Field<JSONValue?>(
            "status.claimTemplate", "The labels and the spec with which a restore creates the claim again.", .anyObject)
        public let virtualMachine = Field<String?>(
            "status.virtualMachine", "The VirtualMachine that had the claim as a disk at the last backup.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "VolumeBackup", plural: "volumebackups",
        categories: ["corbel"], schema: schema("The backups of one PersistentVolumeClaim. It exists only at a site."),
        columns: [
            .init("Attempted", field: fields.attemptedAt), .init("Progress", field: fields.progress),
            .init("Failure", field: fields.failure), .age,
        ])

    /// The namespace of all VolumeBackups and VolumeRestores, and of the pods that copy data.
    public static let namespace = "corbel-backup"
    /// The label of the temporary pods, claims and snapshots of a backup or a restore.
    public static let taskLabel = "corbel.dev/volume-task"

    /// Creates the object for a claim, with the name `NAMESPACE.CLAIM`.
    public init(claim: String, in namespace: String) {
        let name = "\(namespace).\(claim)"
        // A restore's name adds to it.
        let short = "\(name.prefix(200))x\(String(StableHash.of(name.utf8), radix: 36))"
        self.init(namespace: Self.namespace, name: name.count <= 230 ? name : short)
        self.claimNamespace = namespace
        self.claimName = claim
    }

    /// The claim, as `NAMESPACE/NAME`.
    public var claim: String { "\(self.claimNamespace)/\(self.claimName)" }

    /// One backup, which is a snapshot of restic.
    public struct Point: NestedObject {
        public final class Fields: Sendable {
            public let id = Field<String>("id", "The short ID of restic's snapshot.")
            public let time = Field<Timestamp?>("time", "When the copy started.")
            public let consistency = Field<Consistency>(
                "consistency", "What an application finds in it.", ifAbsent: .inconsistent)
            public let claimUID = Field<String>("claimUID", "The UID that the claim had.")
            public let bytes = Field<Int>("bytes", "The size of its files.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// What an application finds in a backup.
    public enum Consistency: String, CaseIterable, FieldValue {
        /// The state after its pre-backup hook.
        case quiesced = "Quiesced"
        /// The state of one instant, as after a power cut, from a CSI snapshot.
        case crashConsistent = "CrashConsistent"
        /// The state in which it left the volume: no pod used it during the copy.
        case offline = "Offline"
        /// Files from different times, which a database may not be able to open.
        case inconsistent = "Inconsistent"
    }
}

extension FieldOption {
    static let objectName = pattern("^[a-z0-9][a-z0-9.-]{0,252}$", "the name of an object")
}
