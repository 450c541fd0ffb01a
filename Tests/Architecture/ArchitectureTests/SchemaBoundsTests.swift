import CorbelAPI
import Testing

@Suite("Bounds of the schemas")
struct SchemaBoundsTests {
    @Test("Every number, text and list of every kind has bounds, and no number can overflow a sum")
    func everyValueIsBounded() {
        let definitions = ResourceRegistry.hub.definitions + ResourceRegistry.site.definitions
        #expect(definitions.flatMap { unbounded(in: $0.schema, at: $0.kind) } == [])
        #expect(unbounded(in: .array("", of: .integer("", 0...Int.max)), at: "x") == ["x", "x[]"])
    }

    @Test("A number that has escaped validation reads as the nearest valid one")
    func readsAreClamped() {
        let cluster = EdgeCluster(json: ["status": ["readyHosts": .integer(.min), "scaledPools": ["a": -1]]])
        #expect(cluster.readyHosts == 0 && cluster.scaledPools == ["a": 0])
    }

    private func unbounded(in schema: Schema, at path: String) -> [String] {
        let isBounded =
            switch schema.type {
            case .integer, .number, .intOrString:
                [schema.minimum, schema.maximum].allSatisfy { ($0 ?? .max).magnitude <= 1 << 53 }
            case .string: schema.maxLength != nil || !schema.allowedValues.isEmpty
            case .array: schema.maxItems != nil
            case .object, .boolean, .any: true
            }
        var found = isBounded ? [] : [path]
        for (key, member) in schema.properties { found += unbounded(in: member, at: "\(path).\(key)") }
        if let element = schema.items ?? schema.additionalProperties {
            found += unbounded(in: element.schema, at: path + "[]")
        }
        return found
    }
}
