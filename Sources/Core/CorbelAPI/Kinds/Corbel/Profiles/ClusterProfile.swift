/// One version of a stack of layers from which clusters are built.
///
/// Each version of a profile is a separate object. `spec.profileName` is the name that they share, if it differs from
/// the object's. `values` and `manifests` are YAML texts, kept as written, including comments; macros in them
/// (`{{ .corbel.var.x }}`) are resolved for each cluster.
public struct ClusterProfile: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The layers and variables of the profile.", .required, .rolledOut)
        public let sharedName = Field<String?>(
            "spec.profileName", "The name that all versions of the profile share. Defaults to the object's name.",
            .dnsLabel)
        public let summary = Field<String?>("spec.description", "What the profile is for.")
        public let type = Field<ProfileType?>("spec.type", "The type of the profile.", .required)
        public let version = Field<String>("spec.version", "The profile's version.", .semanticVersion, .required)
        public let layers = Field<[ProfileLayer]>(
            "spec.layers", "The layers in installation order: os, k8s, cni, csi, then add-ons.", .required,
            .keyed(by: "name"), .count(1...64))
        public let variables = Field<[ProfileVariable]>(
            "spec.variables", "The variables that clusters may set.", .keyed(by: "name"), .count(0...256))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterProfile", plural: "clusterprofiles",
        shortNames: ["cp"], categories: ["corbel"],
        schema: schema("One version of a stack of layers that clusters are built from."), hasStatus: false,
        columns: [
            .init("Type", field: fields.type),
            .init("Version", field: fields.version),
            .init("Layers", "integer", .count(fields.layers.path), "The number of layers."),
            .init("Variables", "integer", .count(fields.variables.path), "The number of variables."),
            .age,
            .init("Description", field: fields.summary, wide: true),
        ])

    /// The layers that a profile may have.
    public enum ProfileType: String, CaseIterable, FieldValue {
        /// The operating system, Kubernetes, the network and the storage.
        case infra
        /// Layers on top of an infra profile.
        case addOn = "add-on"
        /// Both.
        case full
    }

    /// The name by which clusters refer to the profile.
    public var profileName: String { self.sharedName ?? name }
}
