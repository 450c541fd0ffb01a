import APIMachinery
import CorbelAPI
import ResourceClient
import ResourceStore

/// What a change means for a watcher.
enum Observation: Sendable {
    case event(WatchEventType, StoredState)
    /// The watcher has seen everything up to this revision.
    case bookmark(StoreRevision)
}

enum WatchEventType: String, Sendable {
    case added = "ADDED"
    case modified = "MODIFIED"
    case deleted = "DELETED"
}

/// An object as a watcher sees it: its stored entry, and the revision to report for it.
struct StoredState: Sendable {
    var entry: StoreEntry
    /// The revision of the entry, or the one at which the object was deleted or stopped matching.
    var revision: StoreRevision
}

/// The newest changes, decoded and encoded once for all watchers: the objects, for watches that select among them,
/// and the lines to send.
struct SharedEvents: Sendable {
    private struct Version: Hashable {
        var revision: StoreRevision
        var key: StoreKey

        func hash(into hasher: inout Hasher) { hasher.combine(revision) }
    }

    private struct Line: Hashable {
        var type: WatchEventType
        var version: Version
    }

    /// Both limits count encoded bytes; a decoded object takes several times as much.
    private let objects = RecentResults<Version, Unstructured>(limit: 2 << 20)
    private let lines = RecentResults<Line, [UInt8]>(limit: 8 << 20)

    func object(_ entry: StoreEntry) throws -> Unstructured {
        try objects.value(for: Version(revision: entry.revision, key: entry.key), weight: entry.value.count + 100) {
            try entry.decoded()
        }
    }

    func object(_ state: StoredState) throws -> Unstructured {
        var object = try object(state.entry)
        if state.revision != state.entry.revision { object.resourceVersion = state.revision.resourceVersion }
        return object
    }

    /// Returns the line for an event with the whole object.
    func line(_ type: WatchEventType, _ state: StoredState) throws -> [UInt8] {
        let entry = state.entry
        let line = Line(type: type, version: Version(revision: entry.revision, key: entry.key))
        return try lines.value(for: line, weight: entry.value.count + 100) { try Self.line(type, state) }
    }

    /// Returns the same line without caching it, for a single reader.
    static func line(_ type: WatchEventType, _ state: StoredState) throws -> [UInt8] {
        var bytes = Array(#"{"type":"\#(type.rawValue)","object":"#.utf8)
        bytes.reserveCapacity(state.entry.value.count + 100)
        try state.entry.serve(into: &bytes, at: state.revision)
        bytes += [UInt8(ascii: "}"), UInt8(ascii: "\n")]
        return bytes
    }
}
