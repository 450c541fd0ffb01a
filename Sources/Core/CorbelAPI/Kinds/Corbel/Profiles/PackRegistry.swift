/// A record of a registry that packs come from. Nothing reads it yet: packs are applied like any other object.
public struct PackRegistry: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The location of the registry.", .required)
        public let url = Field<String>(
            "spec.url", "The URL of the registry.", .required, .length(1...2048),
            .pattern("^(https|oci)://[^\\s]+$", "an https or oci URL"))
        public let type = Field<RegistryType?>("spec.type", "The type of the registry.", .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "PackRegistry", plural: "packregistries", shortNames: ["pr"],
        categories: ["corbel"],
        schema: schema(
            "Records a registry that packs come from. Nothing reads it yet: packs are applied like any other object."),
        hasStatus: false, columns: [.init("URL", field: fields.url), .init("Type", field: fields.type), .age])

    public enum RegistryType: String, CaseIterable, FieldValue {
        /// An OCI registry whose repositories are packs.
        case oci
        /// The registry that the hub itself serves.
        case builtIn = "built-in"
    }
}
