public import CorbelAPI

/// The subresource `/scale`: the number of replicas of an object, in the same form for all kinds
/// (`autoscaling/v1`, kind `Scale`).
public enum ScaleSubresource {
    /// Returns the `Scale` of an object, or `nil` for kinds without this subresource.
    public static func scale(of object: Unstructured, definition: ResourceDefinition) -> JSONValue? {
        guard let paths = definition.scale else { return nil }
        var metadata: JSONValue = [:]
        for name in ["name", "namespace", "uid", "resourceVersion", "creationTimestamp"] {
            metadata[name] = object.json["metadata", name]
        }
        var status: JSONValue = ["replicas": object.json[path: paths.statusReplicas] ?? 0]
        status["selector"] = paths.selector.flatMap { object.json[path: $0] }
        return [
            "apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": metadata,
            "spec": ["replicas": object.json[path: paths.specReplicas] ?? 0], "status": status,
        ]
    }

    /// Returns the object with the number of replicas that a `Scale` requests.
    ///
    /// - Throws: ``StatusError``: `NotFound` for kinds without this subresource, `Invalid` for an invalid number of
    ///   replicas, `Conflict` if the `Scale` is based on another state of the object.
    public static func setting(
        _ scale: JSONValue, in object: Unstructured, definition: ResourceDefinition
    ) throws -> Unstructured {
        guard let paths = definition.scale else { throw StatusError.notFound(definition.groupResource, object.name) }
        try ObjectWriting.check(
            Preconditions(replacing: Unstructured(json: scale)), of: object, definition: definition)
        var result = object
        result.json[path: paths.specReplicas] = try replicas(of: scale, object.name)
        return result
    }

    private static func replicas(of scale: JSONValue, _ name: String) throws -> JSONValue {
        if let replicas = (scale["spec", "replicas"] ?? 0).intValue, replicas >= 0 { return JSONValue(replicas) }
        throw StatusError.invalid(
            GroupKind("autoscaling", "Scale"), name,
            [.invalid("spec.replicas", scale["spec", "replicas"] ?? .null, "must be an integer of at least 0")])
    }

    /// Converts an applied `Scale` to a configuration of the object that it scales.
    ///
    /// - Throws: ``StatusError``: `NotFound` for kinds without this subresource, `BadRequest` if the body is not a
    ///   `Scale`, `Invalid` for an invalid number of replicas.
    public static func configuration(_ scale: JSONValue, definition: ResourceDefinition) throws -> Unstructured {
        guard let paths = definition.scale else { throw StatusError.notFound(definition.groupResource, "scale") }
        guard scale["apiVersion"] == "autoscaling/v1", scale["kind"] == "Scale" else {
            throw StatusError(.badRequest, "the body of the request must be of the kind Scale in autoscaling/v1")
        }
        var object = Unstructured(json: ["kind": .string(definition.kind)])
        object.json["apiVersion"] = .string(definition.groupVersion.description)
        for name in ["name", "namespace", "uid", "resourceVersion"] {
            object.json["metadata", name] = scale["metadata", name]
        }
        if scale["spec", "replicas"] != nil {
            object.json[path: paths.specReplicas] = try replicas(of: scale, object.name)
        }
        return object
    }
}
