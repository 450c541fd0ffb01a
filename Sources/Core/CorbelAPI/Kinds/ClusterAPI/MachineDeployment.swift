/// Cluster API's MachineDeployment. Corbel uses the strategy `OnDelete`: machines are updated in place, never replaced.
public struct MachineDeployment: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the machines.", .required)
        public let clusterName = MachineSet.fields.clusterName
        public let replicas = MachineSet.fields.replicas
        public let selector = MachineSet.fields.selector
        public let template = MachineSet.fields.template
        public let isPaused = Field<Bool>("spec.paused", "Whether the deployment is paused.", .omitEmpty)
        private let rollout = FieldSchema("spec.rollout", "How changes are rolled out.", .extensible)
        private let strategy = FieldSchema("spec.rollout.strategy", "The rollout strategy.", .extensible)
        public let strategyType = Field<String?>(
            "spec.rollout.strategy.type", "The type of the strategy. Corbel always uses OnDelete.")
        private let remediation = FieldSchema(
            "spec.remediation", schema: UpstreamSchemas.deploymentRemediation, .extensible)
        private let machineNaming = FieldSchema(
            "spec.machineNaming", schema: UpstreamSchemas.machineNaming, .extensible)

        public let replicaStatus = MachineSet.fields.replicaStatus
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachineDeployment", plural: "machinedeployments",
        shortNames: ["md"], categories: ["cluster-api"], schema: schema("The machines of a worker pool."),
        scale: MachineSet.definition.scale, columns: MachineSet.definition.columns)
}
