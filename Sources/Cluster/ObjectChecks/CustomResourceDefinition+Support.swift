import CorbelAPI

extension CustomResourceDefinition {
    var definedKind: GroupKind {
        GroupKind(spec["group"]?.stringValue ?? "", spec["names", "kind"]?.stringValue ?? "")
    }

    /// Returns whether the definition serves a version, and the schema of whole objects in it.
    func support(forVersion name: String) -> KindSupport {
        let served = (spec["versions"]?.arrayValue ?? []).filter { $0["served"] == true }
        guard let version = served.first(where: { $0["name"]?.stringValue == name }) else {
            let names = served.compactMap { $0["name"]?.stringValue }.joined(separator: " or ")
            let advice = names.isEmpty ? "" : "; use \(names)"
            return .notServed("its CustomResourceDefinition does not serve the version \(name)\(advice)")
        }
        guard var root = version["schema", "openAPIV3Schema"] else { return .served(nil) }
        root["x-kubernetes-embedded-resource"] = true
        var schema = Schema(openAPI: root)
        // Layers are applied without a status.
        schema.required.remove("status")
        return .served(schema)
    }
}

extension Schema {
    /// Reads a structural schema. Patterns, formats, lengths of strings, combinations such as `oneOf`, and CEL rules
    /// are left to the API server: a value that is valid here may still be refused.
    fileprivate init(openAPI json: JSONValue) {
        let declared = json["type"]?.stringValue.flatMap(ValueType.init(rawValue:)) ?? .any
        self.init(json["x-kubernetes-int-or-string"] == true ? .intOrString : declared)
        isNullable = true
        defaultValue = json["default"]
        let values = json["enum"]?.stringList ?? []
        allowedValues = type == .string ? values : []
        (minimum, maximum) = (json["minimum"]?.intValue, json["maximum"]?.intValue)
        (minItems, maxItems) = (json["minItems"]?.intValue, json["maxItems"]?.intValue)
        items = json["items"].map { Box(Schema(openAPI: $0)) }
        if let keys = json["x-kubernetes-list-map-keys"]?.stringList { listType = .map(keys: keys) }
        if json["x-kubernetes-list-type"] == "set" { listType = .set }
        for (name, property) in json["properties"]?.objectValue ?? [:] { properties[name] = Schema(openAPI: property) }
        // A null counts as missing unless the field is nullable, and nulls are removed before the validation.
        required = Set(json["required"]?.stringList ?? []).filter { json["properties", $0, "nullable"] != true }
        additionalProperties = json["additionalProperties"].map { Box(Schema(openAPI: $0)) }
        preservesUnknownFields = json["x-kubernetes-preserve-unknown-fields"] == true || properties.isEmpty
        guard json["x-kubernetes-embedded-resource"] == true else { return }
        for name in ["apiVersion", "kind", "metadata"] { properties[name] = Schema(.any) }
    }
}
