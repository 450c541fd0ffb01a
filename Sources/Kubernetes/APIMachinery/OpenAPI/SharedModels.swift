import CorbelAPI

/// The schemas that every document shares, under the names that clients know from Kubernetes.
enum SharedModels {
    private static let meta = "io.k8s.apimachinery.pkg.apis.meta.v1."
    static let objectMeta = meta + "ObjectMeta"
    static let listMeta = meta + "ListMeta"
    static let status = meta + "Status"
    static let deleteOptions = meta + "DeleteOptions"
    static let patch = meta + "Patch"
    static let jsonPatch = meta + "JSONPatch"
    static let scale = "io.k8s.api.autoscaling.v1.Scale"

    static let schemas: JSONObject = [
        objectMeta: Schema.objectMeta.openAPI(.builtIn),
        listMeta: listMetaSchema.openAPI(.builtIn),
        status: statusSchema.openAPI(.builtIn),
        deleteOptions: deleteOptionsSchema.openAPI(.builtIn),
        patch: ["description": "A patch in the format that the Content-Type names.", "type": "object"],
        jsonPatch: Schema.array("The operations, applied in order.", of: operation).openAPI(.builtIn),
        scale: scaleModel,
    ]

    private static let operation = Schema.object(
        "An operation of a JSON patch (RFC 6902).", required: ["op", "path"],
        [
            "op": .string("The operation.", oneOf: ["add", "remove", "replace", "move", "copy", "test"]),
            "path": .string("The target of the operation, as a JSON pointer."),
            "from": .string("The source of a move or copy, as a JSON pointer."), "value": .any("The value."),
        ])

    private static let listMetaSchema = Schema.object(
        "Standard metadata of the list.",
        [
            "resourceVersion": .string("The resource version of the list, from which a watch may start."),
            "continue": .string("The token to request the rest of an incomplete list."),
            "remainingItemCount": .integer("The number of objects in the rest of the list."),
            "selfLink": .string("No longer used."),
        ])

    private static let statusSchema = Schema.object(
        "The result of a request that returns no object.",
        [
            "apiVersion": .string("v1."),
            "kind": .string("Status."),
            "status": .string("Success or Failure."),
            "message": .string("A human-readable description of the result."),
            "reason": .string("The reason for a failure in CamelCase, for programs."),
            "code": .integer("The HTTP status code."),
            "details": .anyObject("The object, and a cause for each invalid field."),
            "metadata": .anyObject("The metadata of a list."),
        ])

    private static let deleteOptionsSchema = Schema.object(
        "The options of a delete request.",
        [
            "apiVersion": .string("v1."),
            "kind": .string("DeleteOptions."),
            "dryRun": .array(
                "All, to process the request without persisting any changes.", of: .string("", oneOf: ["All"])
            ).items(0...1),
            "gracePeriodSeconds": .integer(
                "How long the object may take to terminate, in seconds.", 0...Int(Int32.max)),
            "orphanDependents": .boolean("Deprecated: use propagationPolicy instead."),
            "propagationPolicy": .string(
                "What happens to the dependents.", oneOf: PropagationPolicy.allCases.map(\.rawValue)),
            "preconditions": .object(
                "Conditions that must be met for the object to be deleted.",
                [
                    "uid": .string("The UID that the object must have."),
                    "resourceVersion": .string("The resourceVersion that the object must have."),
                ]),
        ])

    private static let scaleModel: JSONValue = {
        var json = Schema.object(
            "The scale of an object.",
            [
                "apiVersion": .string("autoscaling/v1."),
                "kind": .string("Scale."),
                "spec": .object("The desired scale.", ["replicas": .integer("The desired number of replicas.")]),
                "status": .object(
                    "The observed scale.",
                    [
                        "replicas": .integer("The actual number of replicas."),
                        "selector": .string("The label selector of the replicas, in the format of a query string."),
                    ]),
            ]
        ).openAPI(.builtIn)
        json["properties", "metadata"] = ["default": [:], "allOf": [OpenAPI.reference(objectMeta)]]
        json["x-kubernetes-group-version-kind"] = [["group": "autoscaling", "version": "v1", "kind": "Scale"]]
        return json
    }()
}
