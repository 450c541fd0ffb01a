import APIMachinery
import APIServer
import CorbelAPI
import Logging
import ResourceClient
import ResourceStore
import Synchronization
import TestSupport
import Testing

import enum ResourceClient.WatchEvent

/// A client of an in-memory server that fails as a test configures it.
final class FaultyClient: ResourceClient {
    private struct Watches {
        var areStalled = false
        var started = 0
        var ended = 0
    }

    private let base: any ResourceClient
    private let isStalled = Mutex(false)
    private let omitsVersions = Mutex(false)
    private let watches = Mutex(Watches())
    private let fault = Mutex<(@Sendable (_ verb: String, _ kind: String) -> (any Error)?)?>(nil)

    /// Creates a client of a server with the namespace `default`.
    init(time: ManualClock) async throws {
        let server = APIServer(
            .init(registry: .hub, authorizer: MastersAuthorizer(), version: "test"), store: MemoryStore(),
            clock: time, random: CountedRandom())
        base = server.client(as: UserInfo(name: "test", groups: [UserInfo.mastersGroup]))
        _ = try await base.create(Namespace(name: "default"), by: "test")
    }

    /// Sets the error that calls fail with from now on; `nil` lets a call through.
    func fail(_ makeError: @escaping @Sendable (_ verb: String, _ kind: String) -> (any Error)?) {
        fault.withLock { $0 = makeError }
    }

    /// Lets every call through.
    func heal() { fault.withLock { $0 = nil } }

    /// Leaves all calls without a response from now on.
    func stallRequests() { isStalled.withLock { $0 = true } }

    /// Makes single objects arrive without a resourceVersion from now on, as from a server that does not store them.
    func omitVersions() { omitsVersions.withLock { $0 = true } }

    /// Stalls all watches that start from now on.
    func stallWatches() { watches.withLock { $0.areStalled = true } }

    /// The number of stalled watches that have started, and of those that have ended.
    var stalledWatches: (started: Int, ended: Int) { watches.withLock { ($0.started, $0.ended) } }

    private func pass(_ verb: String, _ kind: String) async throws {
        if isStalled.withLock({ $0 }) {
            // Ends with the task.
            for await _ in AsyncStream<Never>.makeStream().stream {}
            throw CancellationError()
        }
        if let error = fault.withLock({ $0 })?(verb, kind) { throw error }
    }

    func get(_ key: ObjectKey) async throws -> Unstructured {
        try await pass("get", key.kind.kind)
        var object = try await base.get(key)
        if omitsVersions.withLock({ $0 }) { object.resourceVersion = "" }
        return object
    }

    func list(_ kind: GroupKind, _ options: ListOptions) async throws -> ResourceList {
        try await pass("list", kind.kind)
        return try await base.list(kind, options)
    }

    func watch(_ kind: GroupKind, _ options: ListOptions) async throws -> AsyncThrowingStream<WatchEvent, any Error> {
        try await pass("watch", kind.kind)
        let isStalled = watches.withLock { watches in
            if watches.areStalled { watches.started += 1 }
            return watches.areStalled
        }
        guard isStalled else { return try await base.watch(kind, options) }
        return AsyncThrowingStream { continuation in
            continuation.onTermination = { _ in self.watches.withLock { $0.ended += 1 } }
        }
    }

    func create(_ object: Unstructured, _ options: WriteOptions) async throws -> Unstructured {
        try await pass("create", object.kind)
        return try await base.create(object, options)
    }

    func update(
        _ object: Unstructured, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        try await pass("update", object.kind)
        return try await base.update(object, subresource: subresource, options)
    }

    func patch(
        _ key: ObjectKey, _ type: PatchType, _ body: JSONValue, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        try await pass("patch", key.kind.kind)
        return try await base.patch(key, type, body, subresource: subresource, options)
    }

    func delete(_ key: ObjectKey, _ options: DeleteOptions) async throws {
        try await pass("delete", key.kind.kind)
        try await base.delete(key, options)
    }

    func evict(_ pod: ObjectKey, _ options: DeleteOptions) async throws {
        try await pass("evict", pod.kind.kind)
        try await base.evict(pod, options)
    }
}

/// An error that no server sends.
struct UnexpectedError: Error, Equatable {}

let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

/// Records every log message with its metadata.
struct RecordedLog: LogHandler {
    struct Line {
        var level: Logger.Level
        var message: String
        var metadata: [String: String]
    }

    private final class Lines: Sendable {
        let all = Mutex<[Line]>([])
    }

    var logLevel = Logger.Level.trace
    var metadata: Logger.Metadata = [:]
    private let lines = Lines()

    subscript(metadataKey key: String) -> Logger.MetadataValue? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let all = metadata.merging(event.metadata ?? [:]) { $1 }
        let line = Line(level: event.level, message: event.message.description, metadata: all.mapValues { "\($0)" })
        lines.all.withLock { $0.append(line) }
    }

    /// Returns the lines that contain `text` in their message or metadata.
    func lines(about text: String) -> [Line] {
        lines.all.withLock { $0 }.filter { line in
            line.message.contains(text) || line.metadata.values.contains { $0.contains(text) }
        }
    }
}
