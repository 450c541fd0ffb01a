/// Cluster API's Machine: one member of the cluster, with references to its bootstrap configuration and its
/// infrastructure.
public struct Machine: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the machine.", .required)
        public let clusterName = Field<String>(
            "spec.clusterName", "The name of the Cluster.", .dnsLabel, .required, .immutable)
        private let bootstrap = FieldSchema("spec.bootstrap", "How the machine is bootstrapped.", .required)
        public let configRef = Field<ContractReference?>("spec.bootstrap.configRef", "The bootstrap configuration.")
        public let dataSecretName = Field<String?>(
            "spec.bootstrap.dataSecretName", "The Secret that contains the bootstrap data.")
        public let infrastructureRef = Field<ContractReference?>(
            "spec.infrastructureRef", "The HostMachine.", .required)
        public let version = Field<String?>("spec.version", "The Kubernetes version, with a leading v.")
        public let providerID = Field<String?>("spec.providerID", "The provider's unique ID of the machine.")
        private let failureDomain = FieldSchema("spec.failureDomain", schema: .string("The failure domain."))
        private let minReadySeconds = FieldSchema(
            "spec.minReadySeconds",
            schema: .integer("How long a node must be ready before the machine counts as available, in seconds."))
        private let readinessGates = FieldSchema(
            "spec.readinessGates", schema: UpstreamSchemas.gates("Additional conditions for the machine's readiness."),
            .extensible)
        private let taints = FieldSchema(
            "spec.taints", schema: .array("The taints of the node.", of: .taint), .extensible)
        private let timeouts = FieldSchema("spec.deletion", "The time limits for the steps of a deletion.")
        public let nodeDrainTimeoutSeconds = Field<Int>(
            "spec.deletion.nodeDrainTimeoutSeconds", "The time limit for draining the node; 0 means no limit.")
        public let volumeDetachTimeoutSeconds = Field<Int>(
            "spec.deletion.nodeVolumeDetachTimeoutSeconds", "The time limit for detaching volumes; 0 means no limit.")
        private let nodeDeletionTimeoutSeconds = FieldSchema(
            "spec.deletion.nodeDeletionTimeoutSeconds",
            schema: .integer("The time limit for deleting the Node; 0 means no limit."))

        private let status = FieldSchema("status", "The observed state of the machine.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        private let initialization = FieldSchema.initialization
        public let infrastructureProvisioned = Field<Bool>(
            "status.initialization.infrastructureProvisioned",
            "Whether the host has been claimed and its agent is working.")
        public let bootstrapDataSecretCreated = Field<Bool>(
            "status.initialization.bootstrapDataSecretCreated", "Whether the bootstrap Secret exists.")
        private let nodeRef = FieldSchema("status.nodeRef", "The Node.")
        public let nodeName = Field<String?>("status.nodeRef.name", "The name of the Node.")
        public let nodeInfo = Field<JSONValue?>(
            "status.nodeInfo", "The system information that the Node reports.",
            .format { UpstreamSchemas.nodeInfo($0) }, .extensible)
        public let addresses = Field<[MachineAddress]>(
            "status.addresses", "The addresses of the machine.", .extensible, .omitEmpty)
        private let actualFailureDomain = FieldSchema("status.failureDomain", schema: .string("The failure domain."))
        public let phase = Field<Phase>("status.phase", "A summary of the state.", ifAbsent: .pending)
        public let lastUpdated = Field<Timestamp?>("status.lastUpdated", "When the phase last changed.")
        public let certificatesExpiryDate = Field<Timestamp?>(
            "status.certificatesExpiryDate", "When the first of the machine's certificates expires.")
        public let deletion = Field<Deletion>(
            "status.deletion", "The progress of the deletion.", .extensible, .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let finalizer = "machine.cluster.x-k8s.io"

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "Machine", plural: "machines", shortNames: ["ma"],
        categories: ["cluster-api"], schema: schema("A host of a cluster in Cluster API."),
        columns: [
            .init("Cluster", field: fields.clusterName),
            .init("Node", field: fields.nodeName),
            .init("Ready", .condition(.ready), "Whether the machine is ready."),
            .init("Up-to-date", .condition(.upToDate), "Whether the machine is up to date."),
            .init("Phase", field: fields.phase),
            .init("Version", field: fields.version),
            .age,
        ])

    public enum Phase: String, CaseIterable, FieldValue {
        case pending = "Pending"
        case provisioning = "Provisioning"
        case provisioned = "Provisioned"
        case running = "Running"
        case updating = "Updating"
        case deleting = "Deleting"
        case deleted = "Deleted"
        case failed = "Failed"
        case unknown = "Unknown"
    }

    /// The progress of a machine's deletion.
    public struct Deletion: NestedObject {
        public final class Fields: Sendable {
            public let drainStartTime = Field<Timestamp?>("nodeDrainStartTime", "When the drain of the node started.")
            public let volumeDetachStartTime = Field<Timestamp?>(
                "waitForNodeVolumeDetachStartTime", "When the wait for volumes to be detached started.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    public var isControlPlane: Bool { label(WellKnown.controlPlane) != nil }
}

/// An address of a machine.
public struct MachineAddress: NestedObject {
    public final class Fields: Sendable {
        public let type = Field<String>("type", "The type of the address, such as InternalIP.", .required)
        public let address = Field<String>("address", "The address.", .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The type of a host's address within its site.
    public static let internalIP = "InternalIP"

    public init(internalIP address: String) {
        json = [:]
        self.type = Self.internalIP
        self.address = address
    }
}
