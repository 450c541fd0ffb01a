/// An external Helm repository or OCI registry. The hub imports a pack from it when a cluster first needs that pack.
public struct PackRegistry: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The location of the registry.", .required)
        public let url = Field<String>(
            "spec.url",
            "`https://` for a Helm repository, without `/index.yaml`. `oci://` for the path in an OCI registry below "
                + "which each chart or pack has a repository.", .required, .length(1...2048),
            .url,
            .pattern("^(https|oci)://[^\\s/@?#]+(/[^\\s?#]*)?$", "an https or oci URL without credentials or a query"))
        public let repositories = Field<[String]>(
            "spec.repositories",
            "The charts or packs to list in the catalogue. Defaults to all of a Helm repository, and to none of an OCI "
                + "registry, which need not reveal its repositories.", .set, .count(0...256), .omitEmpty)
        public let secretName = Field<String?>(
            "spec.secretName", "A Secret in the same namespace with the entries `username` and `password`.",
            .length(1...253))
        public let caBundle = Field<String?>(
            "spec.caBundle", "The CAs to trust in place of the system's, as PEM.", .length(1...262_144))
        public let proxy = Field<String?>(
            "spec.proxy", "An HTTP proxy through which the hub connects.", .length(1...2048),
            .url, .pattern("^http://[^\\s/@]+:[0-9]{1,5}$", "a URL such as http://proxy.example.com:3128"))

        private let status = FieldSchema("status", "The result of the last sync of the catalogue.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        public let lastSyncTime = Field<Timestamp?>("status.lastSyncTime", "When the catalogue was last read.")
        public let packCount = Field<Int>("status.packs", "The number of charts and packs in the catalogue.")
        public let versionCount = Field<Int>("status.versions", "The number of their versions.")
        public let catalog = Field<BlobReference?>("status.catalog", "The blob that lists them.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "PackRegistry", plural: "packregistries", shortNames: ["pr"],
        categories: ["corbel"],
        schema: schema("An external Helm repository or OCI registry from which the hub imports packs."),
        columns: [
            .init("URL", field: fields.url), .init("Ready", .condition(.ready), "Whether the last sync succeeded."),
            .init("Packs", field: fields.packCount), .age,
        ])
}
