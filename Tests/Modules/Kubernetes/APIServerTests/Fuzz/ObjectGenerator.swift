import APIMachinery
import CorbelAPI
import TestSupport

/// Generates objects of a kind: by its schema, so that many are valid, and with faults, so that many are not.
struct ObjectGenerator {
    var rng: SeededGenerator
    let definition: ResourceDefinition

    static let names = ["a", "b", "c"]

    mutating func object() -> JSONValue {
        var object = value(of: definition.schema, depth: 4)
        object["apiVersion"] = .string(definition.groupVersion.description)
        object["kind"] = .string(definition.kind)
        object["metadata"] = ["name": .string(rng.element(of: Self.names))]
        if rng.happens(onceIn: 2) { object["metadata", "labels"] = ["on": .string(rng.element(of: Self.names))] }
        if rng.happens(onceIn: 4) {
            object["metadata", "finalizers"] = [.string("example.dev/" + rng.element(of: Self.names))]
        }
        while rng.happens(onceIn: 2) { object = corrupted(object) }
        return object
    }

    /// Returns the value with random damage in one place.
    mutating func corrupted(_ value: JSONValue) -> JSONValue {
        switch value {
        case .object(let fields) where !fields.isEmpty && !rng.happens(onceIn: 5):
            let field = fields[Int.random(in: fields.indices, using: &rng)]
            var result = fields
            result[field.key] = rng.happens(onceIn: 8) ? nil : corrupted(field.value)
            if rng.happens(onceIn: 8) { result[rng.text()] = rng.json(depth: 3) }
            return .object(result)
        case .array(var elements) where !elements.isEmpty && !rng.happens(onceIn: 5):
            let index = Int.random(in: elements.indices, using: &rng)
            elements[index] = corrupted(elements[index])
            if rng.happens(onceIn: 4) { elements.append(elements[index]) }
            return .array(elements)
        default: return rng.json(depth: 3)
        }
    }

    private mutating func value(of schema: Schema, depth: Int) -> JSONValue {
        if schema.isNullable, rng.happens(onceIn: 4) { return .null }
        switch schema.type {
        case .object: return object(of: schema, depth: depth)
        case .array:
            let count = Int.random(in: (schema.minItems ?? 0)...max(schema.minItems ?? 0, 2), using: &rng)
            guard let items = schema.items?.schema, depth > 0 else { return [] }
            return .array((0..<count).map { _ in value(of: items, depth: depth - 1) })
        case .string: return .string(text(of: schema))
        case .integer, .intOrString:
            let low = schema.minimum ?? 0
            return JSONValue(Int.random(in: low...min(schema.maximum ?? low + 5, low + 5), using: &rng))
        case .number: return 0.5
        case .boolean: return .bool(rng.happens(onceIn: 2))
        case .any: return rng.json(depth: 2)
        }
    }

    private mutating func object(of schema: Schema, depth: Int) -> JSONValue {
        var fields = JSONObject()
        for key in schema.properties.keys.sorted() {
            let isWanted = schema.required.contains(key) || (depth > 0 && rng.happens(onceIn: 3))
            guard isWanted, let property = schema.properties[key] else { continue }
            fields[key] = value(of: property, depth: depth - 1)
        }
        if let values = schema.additionalProperties?.schema, depth > 0 {
            for name in Self.names where rng.happens(onceIn: 2) {
                fields[name] = value(of: values, depth: depth - 1)
            }
        }
        return .object(fields)
    }

    private mutating func text(of schema: Schema) -> String {
        if !schema.allowedValues.isEmpty { return rng.element(of: schema.allowedValues) }
        if schema.format == "date-time" { return "2026-01-01T00:00:00\(schema.pattern == nil ? "" : ".000000")Z" }
        return rng.element(of: ["a", "b", "1h", "v1.33.0", "YQ==", "10.0.0.1", "example.dev/a"])
    }
}
