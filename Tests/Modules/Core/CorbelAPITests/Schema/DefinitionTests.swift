import CorbelAPI
import Testing

@Suite("Resource definitions")
struct DefinitionTests {
    private static let kinds = ResourceRegistry.site.definitions.map(\.groupKind)

    /// Returns the hub's definition of a kind if there is one, since a site's definition allows fields of any
    /// name.
    private func definition(_ kind: GroupKind) throws -> ResourceDefinition {
        try #require(ResourceRegistry.hub[kind] ?? ResourceRegistry.site[kind])
    }

    @Test("The schema is consistent", arguments: kinds)
    func schemaIsConsistent(kind: GroupKind) throws {
        #expect(SchemaAudit.problems(in: try definition(kind)) == [])
    }

    @Test("At a site, the schema keeps what another release writes, and adds nothing to it", arguments: kinds)
    func otherReleases(kind: GroupKind) throws {
        let definition = try #require(ResourceRegistry.site[kind])
        #expect(SchemaAudit.problems(in: definition) == [])
        if !definition.isBuiltIn { #expect(changes(by: definition.schema, at: kind.kind) == []) }
    }

    /// Returns the paths where a server with this schema would remove or add something.
    private func changes(by schema: Schema, at path: String) -> [String] {
        let isClosed = schema.type == .object && schema.additionalProperties == nil && !schema.preservesUnknownFields
        let own = isClosed || schema.defaultValue != nil ? [path] : []
        var parts = schema.properties
        parts["[]"] = schema.items?.schema
        parts["*"] = schema.additionalProperties?.schema
        return own + parts.sorted { $0.key < $1.key }.flatMap { changes(by: $0.value, at: "\(path).\($0.key)") }
    }

    @Test("The description is a sentence, with which `kubectl explain` begins", arguments: kinds)
    func descriptionIsSentence(kind: GroupKind) throws {
        let description = try definition(kind).objectSchema.description
        #expect(description.hasSuffix(".") && description.contains(" "))
    }

    @Test("The schema describes the values of all columns", arguments: kinds)
    func schemaCoversColumns(kind: GroupKind) throws {
        let definition = try definition(kind)
        #expect(!definition.columns.isEmpty)
        #expect(Set(definition.columns.map(\.name)).count == definition.columns.count)
        for column in definition.columns { #expect(isSound(column, in: definition), "\(column.name)") }
    }

    private func isSound(_ column: ResourceDefinition.PrinterColumn, in definition: ResourceDefinition) -> Bool {
        let place = { (path: [String]) in SchemaPlace(path, in: definition) }
        switch column.source {
        case .field(let path):
            switch column.type {
            case "integer": return place(path).holds(.integer)
            case "boolean": return place(path).holds(.boolean)
            case "date": return isMoment(place(path))
            default:
                let isPlain = place(path).holds(.string, .integer, .boolean, .intOrString)
                return column.type == "string" && (isPlain || isMoment(place(path)))
            }
        case .condition: return column.type == "string" && place(["status", "conditions"]).holds(.array)
        case .count(let path): return column.type == "integer" && place(path).holds(.array, .object)
        case .ratio(let part, let whole):
            return column.type == "string" && place(part).holds(.integer) && place(whole).holds(.integer)
        case .seconds(let path): return column.type == "string" && place(path).holds(.integer)
        case .trueConditions(let words, _):
            return place(["status", "conditions"]).holds(.array) && words.values.allSatisfy { place($0).isThere }
        case .joined(let paths): return column.type == "string" && paths.allSatisfy { place($0).holds(.string) }
        case .subjects: return column.type == "string" && place(["subjects"]).holds(.array)
        case .name, .hostState, .hostSystem, .readyHosts, .clusterHealth: return column.type == "string"
        case .reference(let path): return column.type == "string" && place(path).holds(.object)
        case .ageOfFirst(let paths): return column.type == "string" && paths.allSatisfy { isMoment(place($0)) }
        case .firstOf(let paths, _): return paths.allSatisfy { place($0).isThere }
        case .texts(let texts): return column.type == "string" && texts.joined().allSatisfy { place($0).holds(.string) }
        }
    }

    private func isMoment(_ place: SchemaPlace) -> Bool {
        if case .described(let schema) = place { schema.format == "date-time" } else { place.isThere }
    }

    @Test("The schema describes selectable fields and the fields of scales", arguments: kinds)
    func schemaCoversSelectableAndScaleFields(kind: GroupKind) throws {
        let definition = try definition(kind)
        for path in definition.selectableFields { #expect(SchemaPlace(path, in: definition).isThere, "\(path)") }
        guard let scale = definition.scale else { return }
        #expect(SchemaPlace(scale.specReplicas, in: definition).holds(.integer))
        #expect(SchemaPlace(scale.statusReplicas, in: definition).holds(.integer))
        #expect(scale.selector.map { SchemaPlace($0, in: definition).holds(.string) } != false)
    }

    @Test("The schema describes a status exactly if the kind has one", arguments: kinds)
    func schemaMatchesStatusSubresource(kind: GroupKind) throws {
        let definition = try definition(kind)
        #expect((definition.schema.properties["status"] != nil) == definition.hasStatus)
        #expect(!definition.schema.required.contains("status"))
    }

    @Test("The schema leaves out the fields that all kinds share", arguments: kinds)
    func schemaOmitsCommonFields(kind: GroupKind) throws {
        let properties = try definition(kind).schema.properties
        for name in ["apiVersion", "kind", "metadata"] { #expect(properties[name] == nil) }
    }

    @Test("The audit finds mistakes in a schema")
    func auditFindsSchemaMistakes() {
        let wrong = Schema.object(
            "", required: ["absent"],
            [
                "low": Schema.string("Short.").length(2...3).defaulting(to: "x"),
                "open": .string("Open.").matching("[", "a bracket"),
                "list": .array(
                    "A list.", of: .object("An element.", ["name": .string("Its name.")]), .map(keys: ["id"])),
            ])
        let problems = SchemaAudit.problems(
            in: ResourceDefinition(group: "", version: "v1", kind: "K", plural: "ks", schema: wrong))
        #expect(
            problems == [
                "K requires absent, which it does not describe",
                "K.list has the key id, which its elements do not describe",
                "K.list has the key id, which an element may leave out",
                #"K.low has an invalid default: "x""#,
                "K.open has an invalid pattern: [",
                "K.open has a pattern that is not anchored",
            ])
    }
}
