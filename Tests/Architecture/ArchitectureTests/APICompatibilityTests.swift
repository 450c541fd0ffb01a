import CorbelAPI
import Foundation
import Testing

@Suite("Compatibility of the API with its recorded schema")
struct APICompatibilityTests {
    private static let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("schema.tsv")

    @Test("Kinds and formats have changed only in compatible ways, and the record is up to date")
    func kindsAreCompatible() throws {
        let current = RecordedSchema(
            ResourceRegistry.hub.definitions.filter { !$0.isBuiltIn }, formats: Formats.schemas)
        let recorded = RecordedSchema(text: try String(contentsOf: Self.file, encoding: .utf8))
        let problems = current.incompatibilities(with: recorded)
        try #require(problems.isEmpty, "\(problems.joined(separator: "\n"))")
        if ProcessInfo.processInfo.environment["UPDATE_API_SCHEMA"] != nil {
            return try current.text.write(to: Self.file, atomically: true, encoding: .utf8)
        }
        let isRecorded = current == recorded
        #expect(isRecorded, "the API has changed in a compatible way: record that with `make api-schema`")
    }

    private func problems(after change: (inout Schema) -> Void) -> [String] {
        var next = EdgeCluster.definition
        var spec = next.schema.properties["spec"] ?? Schema(.object)
        change(&spec)
        next.schema.properties["spec"] = spec
        return RecordedSchema([next]).incompatibilities(
            with: RecordedSchema(text: RecordedSchema([EdgeCluster.definition]).text))
    }

    @Test("Each kind of incompatible change is found, once")
    func findsIncompatibleChanges() {
        let changes: [(String, (inout Schema) -> Void)] = [
            (".spec.pools: was removed", { $0.properties["pools"] = nil }),
            ("type changes from boolean to string", { $0.properties["paused"]?.type = .string }),
            ("required changes", { $0.required.insert("paused") }),
            ("immutable changes", { $0.properties["paused"]?.isImmutable = true }),
            ("default changes", { $0.properties["paused"]?.defaultValue = true }),
            ("maxItems changes", { $0.properties["pools"]?.maxItems = 1 }),
            ("minItems changes", { $0.properties["pools"]?.minItems = 9 }),
            ("enum changes", { $0.properties["certificates"]?.properties["renewal"]?.allowedValues.removeLast() }),
            ("older agents would ignore it", { $0.properties["novelty"] = .object("", ["a": .boolean("")]) }),
        ]
        for (message, change) in changes {
            let found = problems(after: change)
            #expect(found.count == 1 && found[0].contains(message), "\(message): \(found)")
        }
        #expect(RecordedSchema([]).incompatibilities(with: RecordedSchema([Pack.definition])).count == 1)
        var journal = JournalFormat.fieldSchema
        let before = RecordedSchema([], formats: ["Journal": journal])
        journal.properties["progress"]?.properties["awaitsHub"] = nil
        #expect(RecordedSchema([], formats: ["Journal": journal]).incompatibilities(with: before).count == 1)
    }

    @Test("A new field with a capability, a new value and a wider bound are compatible")
    func acceptsCompatibleChanges() {
        let found = problems {
            $0.properties["novelty"] = .boolean("")
            $0.properties["novelty"]?.capability = .agentImages
            $0.properties["certificates"]?.properties["renewal"]?.allowedValues.append("Next")
            $0.properties["pools"]?.maxItems = 1_000_000
        }
        #expect(found == [])
    }
}
