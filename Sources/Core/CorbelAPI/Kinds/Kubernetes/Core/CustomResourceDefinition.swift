/// The definition of a kind as an object (apiextensions.k8s.io/v1 CustomResourceDefinition).
///
/// Clients of custom resources read these definitions: those of Cluster API to find the version that implements a
/// contract, GitOps engines and Terraform to get the schema. Corbel's kinds are built in, so their definitions are
/// read-only.
public struct CustomResourceDefinition: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.extensions, version: "v1", kind: "CustomResourceDefinition",
        plural: "customresourcedefinitions", shortNames: ["crd", "crds"], categories: ["api-extensions"],
        scope: .cluster,
        schema: .object(
            "Defines a kind of objects and how it is served.", required: ["spec"], ["spec": spec, "status": status]),
        columns: [.init("Created At", .field(["metadata", "creationTimestamp"]), "When the kind was defined.")],
        isBuiltIn: true, isReadOnly: true)

    private static let names = Schema.object(
        "The names of the kind.", required: ["kind", "plural"],
        [
            "kind": .string("The kind."), "listKind": .string("The kind of its lists."),
            "plural": .string("The plural name, which paths use."), "singular": .string("The singular name."),
            "shortNames": .array("The short names.", of: Schema(.string)),
            "categories": .array(
                "The categories: groups of kinds that clients can list together.", of: Schema(.string)),
        ])

    private static let version = Schema.object(
        "One version of the kind.", required: ["name", "served", "storage"],
        [
            "name": .string("The version."), "served": .boolean("Whether the version is served."),
            "storage": .boolean("Whether objects are stored in this version."),
            "schema": .anyObject("The schema of the objects."),
            "subresources": .anyObject("The subresources: status and scale."),
            "additionalPrinterColumns": .array("The columns that tables show.", of: .anyObject("A column.")),
            "selectableFields": .array("The fields that field selectors may use.", of: .anyObject("A field.")),
        ])

    private static let spec = Schema.object(
        "The definition of the kind.", required: ["group", "names", "scope", "versions"],
        [
            "group": .string("The API group."), "names": names,
            "scope": .string(
                "Whether objects belong to the cluster or to a namespace.", oneOf: ["Cluster", "Namespaced"]),
            "versions": .array("All versions of the kind.", of: version),
        ])

    private static let status = Schema.object(
        "Whether the kind is served.",
        [
            "acceptedNames": names, "conditions": .conditions,
            "storedVersions": .array("All versions in which objects have ever been stored.", of: Schema(.string)),
        ])
}
