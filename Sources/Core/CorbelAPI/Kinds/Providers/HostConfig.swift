/// Corbel's bootstrap provider (Cluster API's bootstrap contract): the settings with which a host becomes a member.
/// The result is the Secret that `status.dataSecretName` names; it exists before any action on the host.
public struct HostConfig: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "How the host is bootstrapped.")
        public let mode = Field<Mode>(
            "spec.mode", "Whether the host initializes the cluster or joins it.", ifAbsent: .join)
        public let role = Field<HostPool.Role>("spec.role", "The role of the host.", ifAbsent: .worker)
        public let revision = Field<String>("spec.revision", "The ClusterRevision whose settings apply.")

        private let status = FieldSchema("status", "The observed state of the configuration.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        private let initialization = FieldSchema.initialization
        public let dataSecretCreated = Field<Bool>(
            "status.initialization.dataSecretCreated", "Whether the Secret exists.")
        public let dataSecretName = Field<String?>(
            "status.dataSecretName", "The Secret that contains the bootstrap data.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.bootstrap, version: "v1beta1", kind: "HostConfig", plural: "hostconfigs", shortNames: ["hc"],
        categories: ["cluster-api"],
        schema: schema(
            "The bootstrap configuration of a host, managed by Corbel's bootstrap provider for Cluster API."),
        columns: [.clusterLabel, .init("Secret", field: fields.dataSecretName), .age])

    public enum Mode: String, CaseIterable, FieldValue {
        case initialize = "Init"
        case join = "Join"
    }
}

/// The template of a ``HostConfig``, which Cluster API's contract requires.
public struct HostConfigTemplate: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The template.", .required)
        private let template = FieldSchema("spec.template", "The metadata and spec of new objects.", .required)
        private let metadata = FieldSchema(
            "spec.template.metadata", schema: TemplateMetadata.schema("The metadata of new objects."), .extensible)
        public let configSpec = Field<JSONValue?>(
            "spec.template.spec", "The spec of new HostConfigs.", .spec(of: HostConfig.definition))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.bootstrap, version: "v1beta1", kind: "HostConfigTemplate", plural: "hostconfigtemplates",
        categories: ["cluster-api"], schema: schema("A template that the contract of Cluster API requires."),
        hasStatus: false, columns: [.age])
}
