/// The status that Cluster API's contract requires of every kind that manages machines.
public struct ReplicaStatus: NestedObject {
    public final class Fields: Sendable {
        private let conditions = FieldSchema("conditions", schema: .conditions)
        private let observedGeneration = FieldSchema(
            "observedGeneration", schema: FieldSchema.observedGeneration.schema)
        public let selector = Field<String?>("selector", "The label selector of the machines.")
        public let replicas = Field<Int>("replicas", "The current number of machines.")
        public let readyReplicas = Field<Int>("readyReplicas", "The number of ready machines.")
        public let availableReplicas = Field<Int>("availableReplicas", "The number of available machines.")
        public let upToDateReplicas = Field<Int>("upToDateReplicas", "The number of machines that are up to date.")
        public let versions = Field<[Version]>(
            "versions", "The Kubernetes versions of the machines, oldest first.", .extensible, .omitEmpty)
        public let phase = Field<Phase?>("phase", "A summary of the state.", .extensible)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Phase: String, CaseIterable, FieldValue {
        case scalingUp = "ScalingUp"
        case scalingDown = "ScalingDown"
        case running = "Running"
    }

    /// The number of machines that run one version of Kubernetes.
    public struct Version: NestedObject {
        public final class Fields: Sendable {
            public let version = Field<String>("version", "The Kubernetes version, with a leading v.")
            public let replicas = Field<Int>("replicas", "The number of machines that run the version.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    static func scale(desired: Field<Int>, status: Field<ReplicaStatus>) -> ResourceDefinition.Scale {
        ResourceDefinition.Scale(
            specReplicas: desired.path, statusReplicas: status.path + fields.replicas.path,
            selector: status.path + fields.selector.path)
    }

    static func columns(desired: Field<Int>, status: Field<ReplicaStatus>) -> [ResourceDefinition.PrinterColumn] {
        [
            .init("Desired", field: desired),
            .init("Current", field: fields.replicas, in: status),
            .init("Ready", field: fields.readyReplicas, in: status),
            .init("Up-to-date", field: fields.upToDateReplicas, in: status),
            .age,
        ]
    }
}
