/// Corbel's infrastructure for a whole cluster (Cluster API's InfraCluster contract).
public struct HostCluster: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the infrastructure.")
        public let controlPlaneEndpoint = Cluster.fields.controlPlaneEndpoint

        private let status = FieldSchema("status", "The observed state of the infrastructure.")
        private let conditions = FieldSchema.conditions
        private let initialization = FieldSchema.initialization
        public let isProvisioned = Field<Bool>(
            "status.initialization.provisioned", "Whether the infrastructure has been provisioned.")
        private let failureDomains = FieldSchema(
            "status.failureDomains", schema: UpstreamSchemas.failureDomains, .extensible)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.infrastructure, version: "v1beta1", kind: "HostCluster", plural: "hostclusters",
        categories: ["cluster-api"],
        schema: schema("The infrastructure of a cluster, managed by Corbel's infrastructure provider for Cluster API."),
        columns: [
            .init("Ready", .condition(.ready), "Whether the infrastructure is ready."),
            .init("Endpoint", field: APIEndpoint.fields.host, in: fields.controlPlaneEndpoint),
            .age,
        ])
}
