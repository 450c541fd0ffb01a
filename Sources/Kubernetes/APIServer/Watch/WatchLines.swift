import APIMachinery
import CorbelAPI
import ResourceStore

/// Encodes the events of one watch.
struct WatchLines: Sendable {
    let watch: WatchHandler
    /// A table includes its columns only in the first event.
    private var hasSentColumns = false

    init(watch: WatchHandler) { self.watch = watch }

    private var definition: ResourceDefinition { watch.definition }

    /// Returns the line for a change; `nil` for a bookmark that the client did not request.
    mutating func line(of observation: Observation) throws -> [UInt8]? {
        switch observation {
        case .bookmark(let revision): return watch.wantsBookmarks ? bookmark(revision.resourceVersion) : nil
        case .event(let type, let state):
            let shared = watch.server.service.shared
            if watch.representation == .object { return try shared.line(type, state) }
            return line(type, try shared.object(state))
        }
    }

    /// Returns the line for an object that existed when the watch started.
    mutating func initial(_ element: SelectedEntries.Element) throws -> [UInt8] {
        if watch.representation != .object { return line(.added, try element.object()) }
        return try SharedEvents.line(.added, StoredState(entry: element.entry, revision: element.entry.revision))
    }

    private mutating func line(_ type: WatchEventType, _ stored: Unstructured) -> [UInt8] {
        let object = stored.visible
        guard watch.representation == .table else {
            return line(type.rawValue, PartialObjectMetadata.object(object))
        }
        let table = watch.printer().table(
            of: [object], listMetadata: ["resourceVersion": .string(object.resourceVersion)],
            includesColumns: !hasSentColumns)
        hasSentColumns = true
        return line(type.rawValue, table)
    }

    func bookmark(_ revision: String, annotations: JSONValue? = nil) -> [UInt8] {
        var object: JSONValue = ["metadata": ["resourceVersion": .string(revision)]]
        let (apiVersion, kind) = bookmarkType
        object["apiVersion"] = .string(apiVersion)
        object["kind"] = .string(kind)
        object["metadata", "annotations"] = annotations
        return line("BOOKMARK", object)
    }

    /// Bookmarks have the type of the other events, so that clients decode them all in the same way.
    private var bookmarkType: (apiVersion: String, kind: String) {
        switch watch.representation {
        case .object: (definition.groupVersion.description, definition.kind)
        case .metadata: ("meta.k8s.io/v1", "PartialObjectMetadata")
        case .table: ("meta.k8s.io/v1", "Table")
        }
    }

    /// Returns the bookmark that ends the initial events of `sendInitialEvents`.
    func endOfInitialEvents(_ revision: String) -> [UInt8] {
        bookmark(revision, annotations: ["k8s.io/initial-events-end": "true"])
    }

    func line(_ type: String, _ object: JSONValue) -> [UInt8] {
        JSONValue.object(["type": .string(type), "object": object]).encoded + [0x0A]
    }
}

/// Lines that are sent together: 64 KiB, plus the rest of the line that exceeds them. This bounds the memory of each
/// watch.
struct LineBatch {
    private static let limit = 64 << 10

    private var lines: [[UInt8]] = []
    private var length = 0

    var isEmpty: Bool { lines.isEmpty }
    var isFull: Bool { length >= Self.limit }

    mutating func append(_ line: [UInt8]) {
        lines.append(line)
        length += line.count
    }

    /// Returns the lines and empties the batch.
    mutating func drain() -> [[UInt8]] {
        defer { self = LineBatch() }
        return lines
    }
}
