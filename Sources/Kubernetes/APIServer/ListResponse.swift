import APIMachinery
import CorbelAPI
import ResourceStore

/// Responds to a list: as a single document, or as a stream if the list is long. Only a part of it is in memory at a
/// time.
struct ListResponse: Sendable {
    let service: ResourceService
    let query: ListQuery
    let visibility: Visibility
    var form = ListForm.objects

    func respond() async throws -> APIResponse {
        if query.limit > 0 {
            // Drop the decoded objects, which use many times as much memory as their entries.
            let page = try await service.page(query, visibility) { SelectedEntries.Element(entry: $0.entry) }
            var text = ListText(form, query.definition, metadata: page.metadata)
            try text.add(page.items)
            return .document(.init(body: text.finish()))
        }
        var entries = try await SelectedEntries(query, visibility, in: service)
        let page = ListPage(items: try await entries.next(), revision: entries.revision ?? .initial)
        var text = ListText(form, query.definition, metadata: page.metadata)
        try text.add(page.items)
        if entries.isAtEnd { return .document(.init(body: text.finish())) }
        return .stream(contentType: "application/json") { [entries, text] writer in
            var remaining = entries
            var text = text
            while !remaining.isAtEnd {
                // Read the next part while the client receives this one.
                let entries = remaining
                async let nextBatch = entries.nextBatch()
                try await writer.write([text.drain()])
                let (elements, following) = try await nextBatch
                try text.add(elements)
                remaining = following
            }
            try await writer.write([text.finish()])
        }
    }
}

/// What a list contains of each object.
enum ListForm: Sendable {
    /// The object as it is stored.
    case objects
    case metadata
    case table(TablePrinter)

    /// The name of the field with the elements.
    fileprivate var field: String { if case .table = self { "rows" } else { "items" } }

    /// Returns a list without elements.
    fileprivate func emptyList(of definition: ResourceDefinition, metadata: JSONValue) -> JSONValue {
        switch self {
        case .objects:
            [
                "kind": .string(definition.listKind), "apiVersion": .string(definition.groupVersion.description),
                "metadata": metadata,
            ]
        case .metadata: PartialObjectMetadata.list([], metadata: metadata)
        case .table(let printer): printer.table(ofRows: [], listMetadata: metadata)
        }
    }

    fileprivate func write(_ element: SelectedEntries.Element, into bytes: inout [UInt8]) throws {
        switch self {
        case .objects: try element.entry.serve(into: &bytes)
        case .metadata: PartialObjectMetadata.object(try element.object().visible).encode(into: &bytes)
        case .table(let printer): printer.row(try element.object().visible).encode(into: &bytes)
        }
    }
}

/// The text of a list, built part by part.
private struct ListText: Sendable {
    private let form: ListForm
    private var bytes: [UInt8]
    private var hasItems = false

    init(_ form: ListForm, _ definition: ResourceDefinition, metadata: JSONValue) {
        self.form = form
        var head = form.emptyList(of: definition, metadata: metadata)
        head[form.field] = nil
        bytes = head.encoded.dropLast() + Array(",\"\(form.field)\":[".utf8)
    }

    mutating func add(_ elements: [SelectedEntries.Element]) throws {
        if case .objects = form {
            bytes.reserveCapacity(elements.reduce(bytes.count + 2) { $0 + $1.entry.value.count + 48 })
        }
        for element in elements {
            if hasItems { bytes.append(UInt8(ascii: ",")) }
            hasItems = true
            try form.write(element, into: &bytes)
        }
    }

    /// Returns the text added since the last call.
    mutating func drain() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    consuming func finish() -> [UInt8] {
        bytes += [UInt8(ascii: "]"), UInt8(ascii: "}")]
        return bytes
    }
}
