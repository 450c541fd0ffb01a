import Effects
import Synchronization

/// Files on a disk that can be full or fail.
final class FailingFiles: FileStore {
    private let base: any FileStore
    private let full = Atomic<Bool>(false)

    init(_ base: any FileStore) { self.base = base }

    var isFull: Bool {
        get { full.load(ordering: .relaxed) }
        set { full.store(newValue, ordering: .relaxed) }
    }

    /// Whether lines can be appended, and nothing else can be written.
    private let appendsOnly = Atomic<Bool>(false)

    var allowsOnlyAppends: Bool {
        get { appendsOnly.load(ordering: .relaxed) }
        set { appendsOnly.store(newValue, ordering: .relaxed) }
    }

    /// Whether the disk fails to flush what was appended. As on Linux, the error is reported once.
    private let dropsPages = Atomic<Bool>(false)

    func failNextSynchronization() { dropsPages.store(true, ordering: .relaxed) }

    func synchronize(_ path: String) async throws {
        if dropsPages.exchange(false, ordering: .relaxed) { throw EffectError(.ioError, "the disk failed") }
        try await base.synchronize(path)
    }

    /// Suspends the next call: sends `started`, and waits for `resume`.
    private final class Stall: Sendable {
        private let next = Mutex<(started: Signal, resume: Signal)?>(nil)

        func set(_ started: Signal, until resume: Signal) { next.withLock { $0 = (started, resume) } }

        func waitIfSet() async {
            guard let stall = next.withLock({ $0.take() }) else { return }
            stall.started.send()
            await stall.resume.wait()
        }
    }

    private let appending = Stall()
    private let writing = Stall()

    func stallNextAppend(_ started: Signal, until resume: Signal) { appending.set(started, until: resume) }
    func stallNextWrite(_ started: Signal, until resume: Signal) { writing.set(started, until: resume) }

    private func requireRoom() throws {
        if isFull { throw EffectError(.noSpace, "the disk is full") }
    }

    func read(_ path: String, limit: Int) async throws -> [UInt8] { try await base.read(path, limit: limit) }

    func read(_ path: String, at offset: Int64, count: Int) async throws -> [UInt8] {
        try await base.read(path, at: offset, count: count)
    }

    func entry(at path: String) async throws -> FileEntry? { try await base.entry(at: path) }
    func list(_ directory: String) async throws -> [FileEntry] { try await base.list(directory) }
    func freeBytes(at path: String) async throws -> Int64 { try await base.freeBytes(at: path) }
    func totalBytes(at path: String) async throws -> Int64 { try await base.totalBytes(at: path) }

    func writeDurably(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws {
        try requireRoom()
        if allowsOnlyAppends { throw EffectError(.noSpace, "the disk is full") }
        await writing.waitIfSet()
        try await base.writeDurably(path, bytes, mode: mode)
    }

    func writeInPlace(_ path: String, _ bytes: [UInt8]) async throws { try await base.writeInPlace(path, bytes) }

    func append(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws {
        try requireRoom()
        await appending.waitIfSet()
        try await base.append(path, bytes, mode: mode)
    }

    func rename(_ path: String, to other: String) async throws { try await base.rename(path, to: other) }
    func makeDirectory(_ path: String, mode: UInt16) async throws { try await base.makeDirectory(path, mode: mode) }
    func remove(_ path: String) async throws { try await base.remove(path) }
}
