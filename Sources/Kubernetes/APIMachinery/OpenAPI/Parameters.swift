import CorbelAPI

/// The parameters of operations. Each operation contains its own, since kubectl looks for `fieldValidation` and
/// `dryRun` there and follows no references.
enum Parameters {
    static let pretty = query("pretty", "string", "If true, the response is indented.")

    static let force = query(
        "force", "boolean", "Whether an apply takes over fields from other managers instead of failing with a conflict."
    )

    /// The parameters of all operations that write.
    static let write = [
        pretty, dryRun,
        query("fieldManager", "string", "The name of the manager that owns the fields that the request sets."),
        query(
            "fieldValidation", "string",
            "What happens to unknown and duplicate fields: Ignore drops them, Warn drops them with a warning, "
                + "Strict rejects the request.", oneOf: FieldValidation.allCases.map(\.rawValue)),
    ]

    static let delete = [
        pretty, dryRun,
        query("gracePeriodSeconds", "integer", "How long the object may take to terminate, in seconds."),
        query("orphanDependents", "boolean", "Deprecated: use propagationPolicy instead."),
        query(
            "propagationPolicy", "string", "What happens to the dependents.",
            oneOf: PropagationPolicy.allCases.map(\.rawValue)),
    ]

    /// The parameters that select objects of a collection.
    static let selection = [
        query("labelSelector", "string", "Selects objects by their labels."),
        query("fieldSelector", "string", "Selects objects by their fields."),
    ]

    static let list =
        [pretty] + selection + [
            query("limit", "integer", "The maximum number of objects in the response."),
            query("continue", "string", "The token from an incomplete list, to request the rest of it."),
            query("resourceVersion", "string", "The resource version that the response is based on."),
            query(
                "resourceVersionMatch", "string", "How resourceVersion is applied.", oneOf: ["Exact", "NotOlderThan"]),
        ]

    private static let dryRun = query(
        "dryRun", "string", "All, to process the request without persisting any changes.", oneOf: ["All"])

    static func path(_ name: String, _ description: String) -> JSONValue {
        var parameter = parameter(name, ["type": "string"], description, in: "path")
        parameter["required"] = true
        return parameter
    }

    private static func query(
        _ name: String, _ type: String, _ description: String, oneOf values: [String] = []
    ) -> JSONValue {
        var schema: JSONValue = ["type": .string(type)]
        if !values.isEmpty { schema["enum"] = JSONValue(values) }
        return parameter(name, schema, description, in: "query")
    }

    private static func parameter(
        _ name: String, _ schema: JSONValue, _ description: String, in place: String
    ) -> JSONValue {
        ["name": .string(name), "in": .string(place), "description": .string(description), "schema": schema]
    }
}
