public import CorbelAPI

/// OpenAPI 2, for clients that support no other version: kubectl before 1.27, Argo CD, Terraform's provider. A single
/// document, derived from those of version 3, covers all group versions.
///
/// Like Kubernetes, it omits what those clients cannot read. A field that may be null, or an integer or a string, has
/// no type. An object that keeps unknown fields has no properties. There are no defaults.
extension OpenAPI {
    /// - Parameter documents: Documents made by ``document(for:definitions:reviews:acceptsYAML:)``.
    public static func version2(of documents: [JSONValue]) -> JSONValue {
        var paths = JSONObject()
        var definitions = JSONObject()
        for document in documents {
            for (path, item) in document["paths"]?.objectValue ?? [:] { paths[path] = version2(item: item) }
            for (name, schema) in document["components", "schemas"]?.objectValue ?? [:] where definitions[name] == nil {
                definitions[name] = version2(schema: schema)
            }
        }
        return [
            "swagger": "2.0", "info": ["title": "Corbel", "version": "v1"], "paths": .object(paths),
            "definitions": .object(definitions),
        ]
    }

    // MARK: Operations

    private static func version2(item: JSONValue) -> JSONValue {
        var result = item
        for (key, value) in item.objectValue ?? [:] {
            result[key] = key == "parameters" ? version2(parameters: value) : version2(operation: value)
        }
        return result
    }

    private static func version2(operation: JSONValue) -> JSONValue {
        var result = operation
        result["requestBody"] = nil
        result["produces"] = ["application/json"]
        var parameters = version2(parameters: operation["parameters"] ?? []).arrayValue ?? []
        if let body = operation["requestBody"], let content = body["content"]?.objectValue {
            result["consumes"] = JSONValue(content.keys)
            parameters.append([
                "name": "body", "in": "body", "required": body["required"] ?? false,
                "schema": version2(schema: content.first?.value["schema"] ?? [:]),
            ])
        }
        result["parameters"] = .array(parameters)
        for (code, response) in operation["responses"]?.objectValue ?? [:] {
            let schema = response["content", "application/json", "schema"] ?? [:]
            result["responses", code] = [
                "description": response["description"] ?? "", "schema": version2(schema: schema),
            ]
        }
        return result
    }

    /// Moves the schema of each parameter into the parameter itself, where version 2 has it.
    private static func version2(parameters: JSONValue) -> JSONValue {
        let list = (parameters.arrayValue ?? []).map { parameter in
            var result = parameter
            result["schema"] = nil
            for (key, value) in parameter["schema"]?.objectValue ?? [:] { result[key] = value }
            return result
        }
        return .array(list)
    }

    // MARK: Schemas

    private static func version2(schema: JSONValue) -> JSONValue {
        guard var fields = schema.objectValue else { return schema }
        if let model = (schema["$ref"] ?? schema["allOf"]?.arrayValue?.first?["$ref"])?.stringValue {
            var reference: JSONValue = ["$ref": .string("#/definitions/" + model.dropFirst(schemasPrefix.count))]
            reference["description"] = schema["description"]
            return reference
        }
        if schema["nullable"] == true {
            let kept = fields.filter { $0.key == "description" || $0.key.hasPrefix("x-") }
            return .object(JSONObject(kept.map { ($0.key, $0.value) }) { $1 })
        }
        for key in ["default", "anyOf"] { fields[key] = nil }
        if schema["x-kubernetes-preserve-unknown-fields"] == true { fields["properties"] = nil }
        for key in ["items", "additionalProperties"] { fields[key] = fields[key].map(version2(schema:)) }
        if let properties = fields["properties"]?.objectValue {
            fields["properties"] = .object(JSONObject(properties.map { ($0.key, version2(schema: $0.value)) }) { $1 })
        }
        return .object(fields)
    }
}
