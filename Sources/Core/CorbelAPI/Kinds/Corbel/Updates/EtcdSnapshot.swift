/// A snapshot of a site's etcd, taken by an agent before a step that cannot be undone without it.
public struct EtcdSnapshot: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The snapshot that an update takes.", .required)
        public let clusterName = Field<String>("spec.clusterName", "The name of the EdgeCluster.", .dnsLabel, .required)
        public let hostName = Field<String>("spec.hostName", "The host that takes the snapshot.", .dnsLabel, .required)
        public let reason = Field<String?>("spec.reason", "Why the snapshot is taken.")

        private let status = FieldSchema("status", "The snapshot that was taken.")
        private let conditions = FieldSchema.conditions
        public let path = Field<String?>("status.path", "The path of the file on the host.")
        public let bytes = Field<Int64?>("status.bytes", "The size of the file in bytes.")
        public let revision = Field<Int64?>("status.revision", "The etcd revision of the snapshot.")
        public let completedAt = Field<Timestamp?>("status.completedAt", "When the snapshot was complete.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "EtcdSnapshot", plural: "etcdsnapshots",
        categories: ["corbel"],
        schema: schema("A snapshot of a site's etcd, taken before a step that cannot be undone without it."),
        columns: [
            .init("Cluster", field: fields.clusterName),
            .init("Host", field: fields.hostName),
            .init("Bytes", field: fields.bytes),
            .age,
        ])
}
