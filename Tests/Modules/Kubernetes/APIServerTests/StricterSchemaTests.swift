import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@Suite("Schemas that became stricter")
struct StricterSchemaTests {
    private static let options = WriteOptions(fieldManager: "test")

    /// Returns a client of a server whose widgets have this spec.
    private func client(_ spec: [String: Schema], over store: MemoryStore) -> any ResourceClient {
        let definition = ResourceDefinition(
            group: "example.dev", version: "v1", kind: "Widget", plural: "widgets", scope: .cluster,
            schema: .object("", ["spec": .object("", spec), "status": .object("", ["phase": .string("")])]))
        return APIServer(
            .init(registry: ResourceRegistry([definition]), authorizer: MastersAuthorizer(), version: "1"),
            store: store, clock: ManualClock(), random: CountedRandom()
        ).client(as: Server.admin)
    }

    @Test("A stored value that is no longer valid does not block other updates or deletion")
    func ratchetsStoredValues() async throws {
        let store = MemoryStore()
        let parent: [String: Schema] = ["name": .string("")]
        let former = client(
            ["size": .integer("", 0...100), "parent": Schema.object("", parent).immutable], over: store)
        let kind = ["kind": Schema.string("").defaulting(to: "Widget")]
        let stricter = client(
            [
                "size": .integer("", 0...10),
                "parent": Schema.object("", parent.merging(kind) { $1 }).immutable,
            ], over: store)
        var widget = Unstructured(json: [
            "apiVersion": "example.dev/v1", "kind": "Widget",
            "metadata": ["name": "w", "finalizers": ["example.dev/held"]],
            "spec": ["size": 50, "parent": ["name": "a"]],
        ])
        widget = try await former.create(widget, Self.options)
        widget.json["status"] = ["phase": "Up"]
        widget = try await stricter.update(widget, subresource: .status, Self.options)
        #expect(widget.json["status", "phase"] == "Up")
        widget.json["metadata", "labels"] = ["a": "b"]
        widget = try await stricter.update(widget, subresource: nil, Self.options)
        var larger = widget
        larger.json["spec", "size"] = 51
        let rejected = larger
        await #expect(throws: StatusError.self) {
            try await stricter.update(rejected, subresource: nil, Self.options)
        }
        try await stricter.delete(widget.key)
        var marked = try await stricter.get(widget.key)
        #expect(marked.isDeleting)
        marked.json["metadata", "finalizers"] = nil
        _ = try await stricter.update(marked, subresource: nil, Self.options)
        #expect(try await !stricter.exists(widget.key))
    }
}
