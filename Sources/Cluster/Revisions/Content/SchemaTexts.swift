public import CorbelAPI

extension Unstructured {
    /// A CustomResourceDefinition without the descriptions in its schemas, which are most of its length and which only
    /// `kubectl explain` uses. Other objects are unchanged.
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

extension JSONValue {
    /// The content of a revision from the time when schemas kept their descriptions, as it would be created today.
    var withoutSchemaDescriptions: JSONValue {
        guard let layers = self["layers"]?.arrayValue else { return self }
        var content = self
        content["layers"] = .array(
            layers.map { layer in
                var layer = layer
                layer["manifests"] = layer["manifests"]?.arrayValue.map { manifests in
                    .array(manifests.map { Unstructured(json: $0).withoutSchemaDescriptions.json })
                }
                return layer
            })
        return content
    }

    /// A schema without its descriptions. A property may have that name too: its value is a schema, not text.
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
