/// A namespace (core/v1 Namespace), which is a project in Corbel.
public struct Namespace: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.core, version: "v1", kind: "Namespace", plural: "namespaces", shortNames: ["ns"],
        scope: .cluster,
        schema: .object(
            "A project with its own objects.",
            [
                "spec": .object(
                    "The desired state of the namespace.",
                    [
                        "finalizers": .array(
                            "The finalizers that must be removed before the namespace is deleted.", of: Schema(.string))
                    ]),
                "status": .object(
                    "The observed state of the namespace.",
                    [
                        "phase": .string("Active or Terminating.", oneOf: ["Active", "Terminating"]),
                        "conditions": conditions,
                    ]),
            ]),
        columns: [
            .init("Status", .field(["status", "phase"])),
            .age,
        ],
        isBuiltIn: true, selectableFields: [["status", "phase"]])

    /// The namespaces that every Kubernetes cluster has.
    public static let standardNames: Set<String> = ["default", "kube-node-lease", "kube-public", "kube-system"]

    /// Namespace conditions are older than those of other kinds: only the type and the status are required.
    private static let conditions = Schema.array(
        "The conditions of the namespace, such as what blocks its deletion.",
        of: .object(
            "A condition.", required: ["type", "status"],
            [
                "type": .string("The type of the condition."),
                "status": .string("The status of the condition.", oneOf: ["True", "False", "Unknown"]),
                "reason": .string("The reason for the status in CamelCase."),
                "message": .string("A human-readable message with details."),
                "lastTransitionTime": .nullableTime("When the status last changed."),
            ]), .map(keys: ["type"]))
}

extension ResourceDefinition {
    /// Whether clients can delete a whole collection. Namespaces are deleted one by one, as in Kubernetes, because so
    /// much depends on each.
    public var supportsDeleteCollection: Bool { groupKind != Namespace.groupKind }

    /// Whether objects have a second list of finalizers, which is written through the subresource `/finalize`.
    public var hasFinalizeSubresource: Bool { groupKind == Namespace.groupKind }
}
