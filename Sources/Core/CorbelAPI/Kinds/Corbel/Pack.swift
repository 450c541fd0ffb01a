/// One version of a layer's content: default values, and manifests that are rendered with them.
public struct Pack: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// An annotation whose value says, in a sentence, that a pack stands in for the real one with its name.
    public static let standInAnnotation = "corbel.dev/stand-in"

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "Pack", plural: "packs", categories: ["corbel"],
        schema: .object(
            "One version of a pack: the default values and manifests that a layer is built from.", required: ["spec"],
            ["spec": specSchema]), hasStatus: false,
        columns: [
            .init("Pack", .field(["spec", "name"]), "The pack's name."),
            .init("Version", .field(["spec", "version"]), "The pack's version."),
            .init("Layer", .field(["spec", "layer"]), "The type of layer that the pack is for."),
            .init("Manifests", "integer", .count(["spec", "manifests"]), "The number of manifests."),
            .age,
            .init("Registry", .field(["spec", "registry"]), "The PackRegistry that the pack comes from.", wide: true),
        ], selectableFields: [["spec", "name"], ["spec", "version"]])

    /// Returns the name of a pack's object: the pack's name and version, with invalid characters replaced.
    public static func objectName(_ name: String, _ version: String) -> String {
        let text = "\(name)-\(version)".lowercased()
        return String(text.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "-") ? $0 : "-" })
    }

    public var packName: String { json["spec", "name"]?.stringValue ?? "" }
    public var version: String { json["spec", "version"]?.stringValue ?? "" }
    public var layer: LayerType { json["spec", "layer"]?.stringValue.flatMap(LayerType.init) ?? .addon }
    public var registry: String? { json["spec", "registry"]?.stringValue }
    /// The default values as YAML, kept as written, including comments.
    public var values: String { json["spec", "values"]?.stringValue ?? "" }
    /// The versions of Kubernetes that the image of an operating system contains; empty if they are unknown.
    public var kubernetesVersions: [String] { json["spec", "kubernetesVersions"]?.stringList ?? [] }
    public var manifests: [ManifestText] { (json["spec", "manifests"]?.arrayValue ?? []).map(ManifestText.init(json:)) }

    private static let specSchema = Schema.object(
        "The content of the pack.", required: ["name", "version", "layer"],
        [
            "name": Schema.name("The pack's name.").immutable,
            "displayName": .string("The display name."),
            "description": .string("What the pack is for."),
            "version": Schema.string("The pack's version.").length(1...64).immutable,
            "layer": .string("The type of layer that the pack is for.", oneOf: LayerType.allCases.map(\.rawValue)),
            "registry": .name("The PackRegistry that the pack comes from."),
            "values": .string("The default values as YAML, kept as written.").length(0...1_000_000),
            "schema": .anyObject("A JSON schema of the values."),
            "manifests": .manifestTexts("Objects that the pack applies; macros are resolved."),
            "kubernetesVersions": .array(
                "The versions of Kubernetes that the image of an operating system contains. Clusters can use no "
                    + "others; without this field, they can use any.",
                of: .semanticVersion("A version of Kubernetes."), .set
            ).items(1...100),
            "images": .array("Container images that an air-gapped site needs.", of: Schema(.string), .set),
        ])
}
