public import CorbelAPI

extension Unstructured {
    /// A CustomResourceDefinition without the descriptions in its schemas, which make up most of its size and which
    /// only `kubectl explain` uses. Other objects are unchanged.
    public var withoutSchemaDescriptions: Unstructured {
        guard hasKind(CustomResourceDefinition.groupKind), let versions = spec["versions"]?.arrayValue else {
            return self
        }
        var reduced = self
        reduced.json["spec", "versions"] = .array(
            versions.map { version in
                var version = version
                version["schema"] = version["schema"]?.withoutDescriptions
                return version
            })
        return reduced
    }
}

extension ClusterRevision {
    /// The revision without schema descriptions in its manifests. Only revisions of earlier releases have any.
    var withoutSchemaDescriptions: ClusterRevision {
        guard has(\.layers) else { return self }
        var reduced = self
        reduced.layers = self.layers.map { layer in
            var layer = layer
            if layer.has(\.manifests) { layer.manifests = layer.manifests.map { $0.withoutSchemaDescriptions } }
            return layer
        }
        return reduced
    }
}

extension JSONValue {
    /// A schema without its descriptions. A property named `description` is kept: its value is not a string.
    fileprivate var withoutDescriptions: JSONValue {
        switch self {
        case .array(let elements): .array(elements.map(\.withoutDescriptions))
        case .object(let fields):
            .object(
                fields.compactMapValues { name, value in
                    switch name {
                    case "description" where value.stringValue != nil: nil
                    // These are values that the schema describes, not schemas.
                    case "default", "enum", "example": value
                    default: value.withoutDescriptions
                    }
                })
        case .null, .bool, .integer, .double, .string: self
        }
    }
}
