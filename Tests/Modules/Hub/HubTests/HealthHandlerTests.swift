import APIServer
import Audit
import CorbelAPI
import Logging
import ResourceStore
import Synchronization
import TestSupport
import Testing

@testable import Hub

@Suite("Hub health")
struct HealthHandlerTests {
    private func audit(in files: MemoryFiles = MemoryFiles()) async throws -> AuditLog {
        try await AuditLog.open(
            AuditDirectory(path: "/audit"), files: files, time: ManualClock(), version: "0", logger: quiet)
    }

    private func response(of health: HealthHandler, to path: String) async throws -> APIResponse.Document {
        let result = await health.handle(APIRequest(method: "GET", path: path, user: .anonymous))
        guard case .document(let document) = result else { throw StatusError(.internalError, "no document") }
        return document
    }

    @Test("A hub whose watches receive nothing is live, but not ready")
    func stalledWatchesFailReadiness() async throws {
        let health = HealthHandler(store: StalledStore(), audit: try await audit(), logger: quiet)
        #expect(try await response(of: health, to: "/livez").status == 200)
        #expect(try await response(of: health, to: "/readyz").status == 503)
    }

    @Test("A hub that refuses changes because its disk is full is not ready, and says why")
    func fullDiskFailsReadiness() async throws {
        let files = MemoryFiles()
        files.isFull = true
        let health = HealthHandler(store: MemoryStore(), audit: try await audit(in: files), logger: quiet)
        let full = try await response(of: health, to: "/readyz")
        let text = String(decoding: full.body, as: UTF8.self)
        #expect(full.status == 503 && text.contains("[-]audit failed: the hub's disk is full"), "\(text)")
        files.isFull = false
        #expect(try await response(of: health, to: "/readyz").status == 200)
    }

    @Test("The log reports an outage of the store once, however often clients probe it, and then its end")
    func logsOutageOnce() async throws {
        let store = StalledStore()
        let log = RecordedLog()
        let health = HealthHandler(
            store: store, audit: try await audit(), logger: Logger(label: "test") { _ in log })
        for isStalled in [true, true, true, false, false, true] {
            store.isStalled.withLock { $0 = isStalled }
            _ = await health.handle(APIRequest(method: "GET", path: "/readyz", user: .anonymous))
        }
        #expect(log.levels == [.warning, .notice, .warning])
    }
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

/// A store whose reads and writes work, but whose watches receive nothing while `isStalled` is set.
private final class StalledStore: ResourceStore {
    let isStalled = Mutex(true)
    private let store = MemoryStore()

    func get(_ key: StoreKey) async throws -> StoreEntry? { try await store.get(key) }
    func count(_ prefix: StoreKey) async throws -> Int { try await store.count(prefix) }
    func compact(_ revision: StoreRevision) async throws { try await store.compact(revision) }
    func currentRevision() async throws -> StoreRevision { try await store.currentRevision() }

    func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage {
        try await store.list(prefix, at: revision, limit: limit, after: key)
    }

    func put(
        _ key: StoreKey, _ value: [UInt8], expecting expectation: StoreExpectation
    ) async throws -> StoreOutcome {
        try await store.put(key, value, expecting: expectation)
    }

    func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome {
        try await store.delete(key, expecting: revision)
    }

    func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
        try await store.watch(prefix, after: revision)
    }

    func checkReadiness() async throws {
        if isStalled.withLock({ $0 }) { throw StatusError(.serviceUnavailable, "watches receive nothing") }
    }
}
