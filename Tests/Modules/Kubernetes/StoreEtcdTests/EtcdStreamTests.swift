import CorbelAPI
import Effects
import EffectsLinux
import Logging
import ResourceStore
import StoreEtcd
import Synchronization
import TestSupport
import Testing

@Suite("Stream of changes from etcd", .timeLimit(.minutes(1)))
struct EtcdStreamTests {
    /// Connects a store that probes its stream after a short idle time.
    private func connect(to etcd: FakeEtcd) async throws -> EtcdStore {
        try await EtcdStore.connect(
            .init(endpoints: ["http://etcd"], probeInterval: .milliseconds(300)), httpClient: etcd, time: SystemClock())
    }

    /// Runs `body` with a store that follows etcd meanwhile.
    private func withStore(
        over etcd: FakeEtcd, _ log: RecordedLog = RecordedLog(), _ body: (EtcdStore) async throws -> Void
    ) async throws {
        let store = try await connect(to: etcd)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await store.run(logger: Logger(label: "test") { _ in log }) }
            defer { group.cancelAll() }
            try await body(store)
        }
    }

    private func isReady(_ store: any ResourceStore) async -> Bool {
        do {
            try await store.checkReadiness()
            return true
        } catch {
            return false
        }
    }

    @Test(
        "A store is not ready while etcd opens no streams or stalled ones; the log reports this once, and its end",
        arguments: [FakeEtcd.Streams.refused, .stalled])
    private func isNotReadyWithoutStream(streams: FakeEtcd.Streams) async throws {
        let (etcd, log) = (FakeEtcd(streams), RecordedLog())
        try await withStore(over: etcd, log) { store in
            try await until { await !isReady(store) }
            // Another attempt does not make the store ready, even if it gets a stalled stream.
            let attempts = etcd.attempts
            var wasReady = false
            try await until {
                if await isReady(store) { wasReady = true }
                return etcd.attempts > attempts + 1
            }
            #expect(!wasReady)
            #expect(log.levels == [.warning])
            etcd.openStreams()
            try await until { await isReady(store) }
            try await until { log.levels.count > 1 }
            #expect(log.levels == [.warning, .notice])
        }
    }

    @Test("A stream that lags behind etcd soon confirms nothing")
    func distrustsStalledStream() async throws {
        let (etcd, clock) = (FakeEtcd(.stalled), ManualClock())
        let store = try await EtcdStore.connect(.init(endpoints: ["http://etcd"]), httpClient: etcd, time: clock)
        let revision = try await store.freshness(of: "/corbel/a", since: nil).revision
        // Another hub writes.
        _ = try await connect(to: etcd)
        #expect(try await store.freshness(of: "/corbel/a", since: revision).isUnchanged)
        clock.pass(.milliseconds(501))
        #expect(try await !store.freshness(of: "/corbel/a", since: revision).isUnchanged)
    }

    @Test("A stream that lags a little behind a busy etcd keeps the last confirmation, until that ends")
    func toleratesShortLag() async throws {
        let etcd = FakeEtcd(.stalled)
        let clock = ManualClock()
        let store = try await EtcdStore.connect(.init(endpoints: ["http://etcd"]), httpClient: etcd, time: clock)
        clock.pass(.milliseconds(400))
        let revision = try await store.freshness(of: "/corbel/a", since: nil).revision
        var answers: [Bool] = []
        for _ in 0..<3 {
            _ = try await connect(to: etcd)
            clock.pass(.milliseconds(200))
            answers.append(try await store.freshness(of: "/corbel/a", since: revision).isUnchanged)
        }
        #expect(answers == [true, true, false])
    }

    @Test(
        "A store stops permanently if etcd was restored from a snapshot, even if a proxy keeps the stream open",
        arguments: [true, false])
    func stopsAfterSnapshotRestore(cutsStreams: Bool) async throws {
        let etcd = FakeEtcd(.healthy)
        let store = try await connect(to: etcd)
        let events = try await store.watch("/corbel/", after: nil).makeAsyncIterator()
        let end = try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await store.run(logger: quiet) }
            try await until { etcd.attempts > 0 }
            etcd.restore(cutsStreams: cutsStreams)
            return await group.nextResult()
        }
        let reason = #expect(throws: StatusError.self) { try end?.get() }?.reason
        #expect(reason == .conflict)
        // Clients that were watching must list again, and cannot watch this store again, whose caches know the
        // old revisions.
        let error = await #expect(throws: StatusError.self) { try await events.next() }
        #expect(error?.reason == .expired)
        await #expect(throws: StatusError.self) {
            _ = try await store.watch("/corbel/", after: try await store.currentRevision())
        }
    }
}

/// An etcd that responds to all requests, and opens streams as a test configures it. Only the writes of the store
/// itself change it.
private final class FakeEtcd: HTTPClient {
    enum Streams {
        case refused, stalled, healthy
    }

    private struct State {
        var opening: Streams
        var revision: Int64 = 100
        var attempts = 0
        var streams: [AsyncThrowingStream<[UInt8], any Error>.Continuation] = []
    }

    private let state: Mutex<State>

    init(_ streams: Streams) { state = Mutex(State(opening: streams)) }

    /// The number of streams that were requested.
    var attempts: Int { state.withLock { $0.attempts } }

    func openStreams() { state.withLock { $0.opening = .healthy } }

    /// Returns to an early revision. The existing streams end, or are stalled from then on.
    func restore(cutsStreams: Bool) {
        state.withLock { state in
            state.revision = 10
            if cutsStreams { for stream in state.streams { stream.finish() } }
            state.streams = []
        }
    }

    func send(_ call: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        let key = try JSONValue(parsing: call.body)["key"] ?? ""
        let revision = state.withLock { state in
            guard call.url.hasSuffix("/v3/kv/put") else { return state.revision }
            state.revision += 1
            let pair: JSONValue = ["key": key, "mod_revision": .string("\(state.revision)"), "version": "1"]
            for stream in state.streams { stream.yield(Self.line(["events": [["kv": pair]]])) }
            return state.revision
        }
        return HTTPResponse(status: 200, body: Array(#"{"header":{"revision":"\#(revision)"}}"#.utf8))
    }

    func open(_ call: HTTPRequest) async throws -> HTTPStream {
        let (body, stream) = AsyncThrowingStream.makeStream(of: [UInt8].self)
        let isOpen = state.withLock { state in
            state.attempts += 1
            if state.opening == .healthy { state.streams.append(stream) }
            return state.opening != .refused
        }
        guard isOpen else { throw StatusError(.serviceUnavailable, "no streams today") }
        stream.yield(Self.line(["created": true]))
        return HTTPStream(status: 200, body: body)
    }

    private static func line(_ result: JSONValue) -> [UInt8] { (["result": result] as JSONValue).encoded + [0x0A] }
}

/// Records the level of every log message.
private struct RecordedLog: LogHandler {
    private final class Lines: Sendable {
        let levels = Mutex<[Logger.Level]>([])
    }

    var logLevel = Logger.Level.trace
    var metadata: Logger.Metadata = [:]
    private let lines = Lines()

    var levels: [Logger.Level] { lines.levels.withLock { $0 } }

    subscript(metadataKey key: String) -> Logger.MetadataValue? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { lines.levels.withLock { $0.append(event.level) } }
}
