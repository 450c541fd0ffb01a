/// A record of a registry that packs come from. Nothing reads it yet: packs are applied like any other object.
public struct PackRegistry: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum RegistryType: String, Sendable, Hashable, CaseIterable {
        /// An OCI registry whose repositories are packs.
        case oci
        /// The registry that the hub itself serves.
        case builtIn = "built-in"
    }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "PackRegistry", plural: "packregistries", shortNames: ["pr"],
        categories: ["corbel"],
        schema: .object(
            "Records a registry that packs come from. Nothing reads it yet: packs are applied like any other object.",
            required: ["spec"],
            [
                "spec": .object(
                    "The location of the registry.", required: ["url", "type"],
                    [
                        "url": Schema.string("The URL of the registry.").matching(
                            "^(https|oci)://[^\\s]+$", "an https or oci URL"
                        )
                        .length(1...2048),
                        "type": .string("The type of the registry.", oneOf: RegistryType.allCases.map(\.rawValue)),
                    ])
            ]), hasStatus: false,
        columns: [
            .init("URL", .field(["spec", "url"]), "The URL of the registry."),
            .init("Type", .field(["spec", "type"]), "The type of the registry."),
            .age,
        ])
}
