/// The template of a ``HostMachine``, which Cluster API's contract requires.
public struct HostMachineTemplate: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The template.", .required)
        private let template = FieldSchema("spec.template", "The metadata and spec of new objects.", .required)
        private let metadata = FieldSchema(
            "spec.template.metadata", schema: TemplateMetadata.schema("The metadata of new objects."), .extensible)
        private let templateSpec = FieldSchema("spec.template.spec", "Where the hosts come from.")
        public let pool = Field<String?>(
            "spec.template.spec.pool", "The pool of the EdgeCluster that provides the hosts.", .dnsLabel)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.infrastructure, version: "v1beta1", kind: "HostMachineTemplate", plural: "hostmachinetemplates",
        categories: ["cluster-api"], schema: schema("A template that the contract of Cluster API requires."),
        hasStatus: false, columns: [.age])
}
