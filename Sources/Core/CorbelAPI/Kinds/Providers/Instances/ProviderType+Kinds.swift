// Each provider's kinds under Cluster API's InfraCluster and InfraMachineTemplate contracts. The InfraMachine of all
// providers is the HostMachine.
extension ProviderType {
    /// The kinds of all providers.
    public static let definitions: [ResourceDefinition] = allCases.flatMap { provider in
        [
            definition(
                of: provider.clusterKind, hasStatus: true,
                ProviderCluster.schema("Where the machines of a cluster are created, and whether that is possible.")),
            definition(
                of: provider.templateKind, hasStatus: false,
                ProviderMachineTemplate.schema("The machines that are created for a pool.")),
        ]
    }

    public static let groupVersion = GroupVersion(APIGroup.providers, "v1beta1")

    public var clusterKind: GroupKind { GroupKind(APIGroup.providers, rawValue + "Cluster") }
    public var templateKind: GroupKind { GroupKind(APIGroup.providers, rawValue + "MachineTemplate") }

    private static func definition(of kind: GroupKind, hasStatus: Bool, _ schema: Schema) -> ResourceDefinition {
        let ready = ResourceDefinition.PrinterColumn("Ready", .condition(.ready), "Whether the provider responds.")
        return ResourceDefinition(
            group: kind.group, version: groupVersion.version, kind: kind.kind, plural: kind.kind.lowercased() + "s",
            categories: ["cluster-api"], schema: schema, hasStatus: hasStatus,
            columns: hasStatus ? [ready, .age] : [.age])
    }
}

/// An object of any provider's ``ProviderType/clusterKind``.
public struct ProviderCluster: Resource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the infrastructure.")
        public let controlPlaneEndpoint = Cluster.fields.controlPlaneEndpoint
        public let settings = Field<JSONValue?>("spec.settings", "`spec.infrastructure` of the cluster.", .anyObject)

        private let status = FieldSchema("status", "The observed state of the infrastructure.")
        private let conditions = FieldSchema.conditions
        private let initialization = FieldSchema.initialization
        public let isProvisioned = HostCluster.fields.isProvisioned
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// An object of any provider's ``ProviderType/templateKind``.
public struct ProviderMachineTemplate: Resource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The template.", .required)
        private let template = FieldSchema("spec.template", "The spec of new machines.", .required)
        public let machine = Field<InstanceTemplate?>("spec.template.spec", "`machineTemplate` of the pool.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
