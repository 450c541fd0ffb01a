/// Cluster API's MachineSet: the machines of one template.
public struct MachineSet: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the machines.", .required)
        public let clusterName = Machine.fields.clusterName
        public let replicas = Field<Int>(
            "spec.replicas", "The desired number of machines.", ifAbsent: 1, .range(0...1000))
        public let selector = Field<JSONValue?>(
            "spec.selector", "Selects the machines.", .format { _ in .labelSelector }, .required)
        public let template = Field<MachineTemplate>("spec.template", "The template for new machines.", .required)
        private let deletion = FieldSchema("spec.deletion", "Which machines are deleted first.")
        private let order = FieldSchema(
            "spec.deletion.order", schema: .string("The order.", oneOf: ["Random", "Newest", "Oldest"]))
        private let machineNaming = FieldSchema(
            "spec.machineNaming", schema: UpstreamSchemas.machineNaming, .extensible)

        public let replicaStatus = Field<ReplicaStatus>("status", "The observed state of the machines.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachineSet", plural: "machinesets", shortNames: ["ms"],
        categories: ["cluster-api"], schema: schema("A set of machines that belongs to a MachineDeployment."),
        scale: ReplicaStatus.scale(desired: fields.replicas, status: fields.replicaStatus),
        columns: [.init("Cluster", field: fields.clusterName)]
            + ReplicaStatus.columns(desired: fields.replicas, status: fields.replicaStatus))
}
