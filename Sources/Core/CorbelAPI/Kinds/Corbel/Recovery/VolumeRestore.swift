/// A request to bring back the data of PersistentVolumeClaims of one namespace, and its progress. It exists only at the
/// site, in ``VolumeBackup/namespace``.
///
/// The pods that use the claims are deleted, and no new ones are admitted until all data is back. Deleting the
/// VolumeRestore admits them at once, whatever the volumes then contain.
public struct VolumeRestore: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "What to restore.", .required, .immutable)
        public let claimNamespace = Field<String>(
            "spec.claimNamespace", "The namespace of the claims.", .dnsLabel, .required)
        public let volumes = Field<[Volume]>("spec.volumes", "The claims.", .count(1...64), .required)
        public let virtualMachine = Field<String?>(
            "spec.virtualMachine", "A VirtualMachine that is created again after its disks, unless it exists.",
            .objectName)
        public let host = Field<String?>(
            "spec.host", "The host for local volumes that have to be created. If unset, the scheduler chooses.",
            .dnsLabel)
        public let isOfCluster = Field<Bool>(
            "spec.ofCluster",
            "Whether it is a part of a cluster's restore, in which provisioned volumes are replaced by new ones.",
            .omitEmpty)

        private let status = FieldSchema("status", "The progress of the restore.")
        public let phase = Field<Phase>("status.phase", "The phase of the restore.", ifAbsent: .pending)
        public let message = Field<String>("status.message", "The current step, or what went wrong.", .omitEmpty)
        public let attemptedAt = Field<Timestamp?>("status.attemptedAt", "When the last attempt ended.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "VolumeRestore", plural: "volumerestores",
        categories: ["corbel"],
        schema: schema("A request to restore PersistentVolumeClaims from their backups. It exists only at a site."),
        columns: [
            .init("Phase", field: fields.phase, otherwise: fields.phase.absentValue.encodedField),
            .init("Message", field: fields.message), .age,
        ])

    /// One claim of a restore.
    public struct Volume: NestedObject {
        public final class Fields: Sendable {
            public let claimName = Field<String>(
                "claimName", "The claim that gets the data. It is created if it does not exist.", .objectName,
                .required)
            public let from = Field<String?>(
                "fromClaimName", "The claim whose backup is read, if it is another one.", .objectName)
            public let backup = Field<String?>(
                "backup", "The ID of the backup. If unset, the newest.",
                .pattern("^[0-9a-f]{8}$", "8 hexadecimal digits"))
            public let overwrite = Field<Bool>(
                "overwrite", "Confirms that the claim loses its present data. Required if it exists.", .omitEmpty)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }

        /// The claim whose backup is read.
        public var source: String { self.from ?? self.claimName }
    }

    public enum Phase: String, CaseIterable, FieldValue {
        /// The site looks for the backups. Nothing has changed.
        case pending = "Pending"
        /// The pods are stopped, and the data is being written. After an error, the site tries again.
        case restoring = "Restoring"
        case completed = "Completed"
        /// The restore cannot start. Nothing has changed.
        case failed = "Failed"
    }

    /// Whether the restore will never take another step.
    public var isFinal: Bool { self.phase == .completed || self.phase == .failed }

    /// The claims that get data, as `NAMESPACE/NAME`.
    public var claims: [String] { self.volumes.map { "\(self.claimNamespace)/\($0.claimName)" } }
}
