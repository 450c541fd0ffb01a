/// A set of identical pods (apps/v1 Deployment), with the fields that Corbel reads.
public struct Deployment: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.apps, version: "v1", kind: "Deployment", plural: "deployments", shortNames: ["deploy"],
        categories: ["all"],
        schema: .object(
            "A set of identical pods on any nodes.",
            [
                "spec": .object(
                    "The desired state of the pods.", required: ["selector", "template"],
                    [
                        "replicas": .integer("The number of pods.", 0...10000).defaulting(to: 1),
                        "selector": .labelSelector,
                        "template": .podTemplate, "strategy": .anyObject("How changes are rolled out."),
                        "minReadySeconds": .integer(
                            "How long a pod must be ready before it counts as available, in seconds."),
                        "revisionHistoryLimit": .integer("The number of old revisions to keep."),
                        "progressDeadlineSeconds": .integer(
                            "How long a rollout may make no progress before it counts as failed, in seconds."),
                        "paused": .boolean("Whether the deployment is paused."),
                    ]),
                "status": .workloadStatus("The observed state of the pods."),
            ]),
        scale: .init(specReplicas: ["spec", "replicas"], statusReplicas: ["status", "replicas"]),
        columns: [
            .init("Ready", .ratio(["status", "readyReplicas"], ["spec", "replicas"])),
            .init("Up-to-date", "integer", .field(["status", "updatedReplicas"])),
            .init("Available", "integer", .field(["status", "availableReplicas"])),
            .age,
        ], isBuiltIn: true)

    public var replicas: Int { json["spec", "replicas"]?.intValue ?? 1 }
    public var readyReplicas: Int { json["status", "readyReplicas"]?.intValue ?? 0 }
}
