/// What the clusters of similar sites have in common. A cluster copies it once, when it is created.
public struct ClusterTemplate: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema(
            "spec", "What new clusters start with.", .required, .immediate(because: "it changes no existing cluster"))
        public let summary = Field<String?>("spec.description", "Which sites the template is for.", .length(0...1024))
        public let clusterLabels = Field<[String: String]>(
            "spec.clusterLabels", "The labels of new clusters.", .omitEmpty)
        public let clusterSpec = Field<JSONValue>(
            "spec.cluster",
            "The `spec` of an EdgeCluster whose pools name no hosts. Of the hosts of a new cluster, each pool takes as "
                + "many as its `replicas`, in order. One pool may lack `replicas`, and takes the remaining hosts.",
            ifAbsent: [:], .anyObject, .required)
    }

    /// On an EdgeCluster: the name of the template that the cluster was created from.
    public static let label = "corbel.dev/template"

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterTemplate", plural: "clustertemplates",
        shortNames: ["template", "templates"], categories: ["corbel"],
        schema: schema("The profiles, pools and policies from which the clusters of similar sites are created."),
        hasStatus: false, columns: [.init("Description", field: fields.summary), .age])
}
