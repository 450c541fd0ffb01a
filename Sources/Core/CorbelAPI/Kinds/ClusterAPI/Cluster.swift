/// Cluster API's Cluster (contract v1beta2): the root of a cluster's objects.
public struct Cluster: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the cluster.")
        public let isPaused = Field<Bool>("spec.paused", "Whether reconciliation is paused.", .omitEmpty)
        private let network = FieldSchema(
            "spec.clusterNetwork", "The address ranges of pods and services.", .extensible)
        private let pods = FieldSchema("spec.clusterNetwork.pods", "The network of the pods.")
        public let podCIDRs = Field<[String]>("spec.clusterNetwork.pods.cidrBlocks", "The address ranges of the pods.")
        private let services = FieldSchema("spec.clusterNetwork.services", "The network of the services.")
        public let serviceCIDRs = Field<[String]>(
            "spec.clusterNetwork.services.cidrBlocks", "The address ranges of the services.")
        public let controlPlaneEndpoint = Field<APIEndpoint?>(
            "spec.controlPlaneEndpoint", "The endpoint at which clients reach the API server.")
        public let controlPlaneRef = Field<ContractReference?>("spec.controlPlaneRef", "The control plane.")
        public let infrastructureRef = Field<ContractReference?>("spec.infrastructureRef", "The infrastructure.")
        private let availabilityGates = FieldSchema(
            "spec.availabilityGates",
            schema: UpstreamSchemas.gates("Additional conditions for the cluster's availability."), .extensible)

        private let status = FieldSchema("status", "The observed state of the cluster.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        private let initialization = FieldSchema.initialization
        public let infrastructureProvisioned = Field<Bool>(
            "status.initialization.infrastructureProvisioned", "Whether the infrastructure has been provisioned.")
        public let controlPlaneInitialized = Field<Bool>(
            "status.initialization.controlPlaneInitialized", "Whether the API server has responded to a request.")
        public let controlPlaneCounts = Field<Counts?>(
            "status.controlPlane", "The replica counts of the control plane.", .extensible)
        public let workerCounts = Field<Counts?>("status.workers", "The replica counts of the workers.", .extensible)
        public let phase = Field<Phase>("status.phase", "A summary of the state.", ifAbsent: .pending)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "Cluster", plural: "clusters", shortNames: ["cl"],
        categories: ["cluster-api"], schema: schema("The top-level object of a cluster in Cluster API."),
        columns: [
            .init("Available", .condition(.available), "Whether the cluster can be used."),
            .init("Phase", field: fields.phase),
            .init("Paused", field: fields.isPaused),
            .age,
        ])

    public enum Phase: String, CaseIterable, FieldValue {
        case pending = "Pending"
        case provisioning = "Provisioning"
        case provisioned = "Provisioned"
        case deleting = "Deleting"
        case failed = "Failed"
        case unknown = "Unknown"
    }

    /// The replica counts of the control plane or of all workers.
    public struct Counts: NestedObject {
        public final class Fields: Sendable {
            public let desiredReplicas = Field<Int>("desiredReplicas", "The desired number of machines.")
            public let replicas = ReplicaStatus.fields.replicas
            public let readyReplicas = ReplicaStatus.fields.readyReplicas
            public let availableReplicas = ReplicaStatus.fields.availableReplicas
            public let upToDateReplicas = ReplicaStatus.fields.upToDateReplicas
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
