import CorbelAPI
import Synchronization
import Testing

@Suite("Schemas are built on demand")
struct LazySchemaTests {
    private final class Builder: Sendable {
        let calls = Mutex(0)

        func schema() -> Schema {
            calls.withLock { $0 += 1 }
            return .object("A widget.", ["size": .integer("Its size.")])
        }
    }

    @Test("A registry builds no schema, and the copies of a definition share the one that is read")
    func buildsSchemaOnce() throws {
        let builder = Builder()
        let definition = ResourceDefinition(
            group: "example.dev", version: "v1", kind: "Widget", plural: "widgets", schema: builder.schema())
        let copy = try #require(ResourceRegistry([definition])[definition.groupKind])
        let distinct = Set([definition, copy]).count
        let before = builder.calls.withLock { $0 }
        #expect(distinct == 1 && before == 0)

        #expect(copy.objectSchema.properties["size"] != nil && definition.schema.properties["size"] != nil)
        let after = builder.calls.withLock { $0 }
        #expect(after == 1)
    }
}
