/// One pod on every node (apps/v1 DaemonSet), with the fields that Corbel reads.
public struct DaemonSet: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.apps, version: "v1", kind: "DaemonSet", plural: "daemonsets", shortNames: ["ds"],
        categories: ["all"],
        schema: .object(
            "A set of identical pods, one on each node.",
            [
                "spec": .object(
                    "The desired state of the pods.", required: ["selector", "template"],
                    [
                        "selector": .labelSelector, "template": .podTemplate,
                        "updateStrategy": .anyObject("How changes are rolled out."),
                        "minReadySeconds": .integer(
                            "How long a pod must be ready before it counts as available, in seconds."),
                        "revisionHistoryLimit": .integer("The number of old revisions to keep."),
                    ]),
                "status": .workloadStatus("The observed state of the pods."),
            ]),
        columns: [
            .init("Desired", "integer", .field(["status", "desiredNumberScheduled"])),
            .init("Ready", "integer", .field(["status", "numberReady"])),
            .age,
        ], isBuiltIn: true)
}
