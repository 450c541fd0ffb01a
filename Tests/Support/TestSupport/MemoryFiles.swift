public import Effects
import Synchronization

/// Files in memory, by path. A directory exists once it was created or contains a file.
public final class MemoryFiles: FileStore {
    private struct State {
        var files: [String: (bytes: [UInt8], mode: UInt16)] = [:]
        var directories: Set<String> = []
        /// The offset of a byte that cannot be read, by path.
        var damage: [String: Int] = [:]
        var isFull = false

        func requireRoom() throws {
            if isFull { throw EffectError(.noSpace, "the disk is full") }
        }
    }

    private let state: Mutex<State>
    private let freeBytes: Int64

    /// - Parameter freeBytes: The reported free space, which writes do not change.
    public init(_ contents: [String: String] = [:], freeBytes: Int64 = 1 << 40) {
        self.freeBytes = freeBytes
        state = Mutex(State(files: contents.mapValues { (Array($0.utf8), 0o644) }))
    }

    /// The texts of all files, by path.
    public var texts: [String: String] {
        state.withLock { $0.files.mapValues { String(decoding: $0.bytes, as: UTF8.self) } }
    }

    /// Whether the disk is full, so that nothing can be written.
    public var isFull: Bool {
        get { state.withLock { $0.isFull } }
        set { state.withLock { $0.isFull = newValue } }
    }

    /// Makes a byte of a file unreadable until the file is replaced or removed.
    public func damage(_ path: String, at offset: Int) { state.withLock { $0.damage[path] = offset } }

    public func read(_ path: String, limit: Int) async throws -> [UInt8] {
        let bytes = try await read(path, at: 0, count: .max)
        guard bytes.count <= limit else { throw EffectError(.tooLarge, "\(path) is longer than \(limit)") }
        return bytes
    }

    public func read(_ path: String, at offset: Int64, count: Int) async throws -> [UInt8] {
        try state.withLock { state in
            guard let file = state.files[path] else { throw EffectError(.notFound, "there is no \(path)") }
            let part = file.bytes.dropFirst(Int(offset)).prefix(count)
            if let damaged = state.damage[path], part.indices.contains(damaged) {
                throw EffectError(.ioError, "cannot read \(path): a bad sector")
            }
            return Array(part)
        }
    }

    public func entry(at path: String) async throws -> FileEntry? {
        state.withLock { state in
            let name = path.split(separator: "/").last.map(String.init) ?? ""
            if let file = state.files[path] {
                return FileEntry(name: name, kind: .file, size: file.bytes.count, mode: file.mode)
            }
            let isDirectory = state.directories.contains(path) || state.files.keys.contains { $0.hasPrefix(path + "/") }
            return isDirectory ? FileEntry(name: name, kind: .directory, size: 0, mode: 0o755) : nil
        }
    }

    public func list(_ directory: String) async throws -> [FileEntry] {
        let names = state.withLock { state in
            let inside = state.files.keys.filter { $0.hasPrefix(directory + "/") }
            return Set(inside.compactMap { $0.dropFirst(directory.count).split(separator: "/").first.map(String.init) })
        }
        var entries: [FileEntry] = []
        for name in names.sorted() {
            if let entry = try await entry(at: "\(directory)/\(name)") { entries.append(entry) }
        }
        return entries
    }

    public func freeBytes(at path: String) async throws -> Int64 { freeBytes }

    /// Returns four times the free space.
    public func totalBytes(at path: String) async throws -> Int64 { freeBytes * 4 }

    public func writeDurably(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws {
        try state.withLock { state in
            try state.requireRoom()
            state.files[path] = (bytes, mode)
            state.damage[path] = nil
        }
    }

    public func writeInPlace(_ path: String, _ bytes: [UInt8]) async throws {
        try await writeDurably(path, bytes, mode: 0o644)
    }

    public func append(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws {
        try state.withLock { state in
            try state.requireRoom()
            state.files[path] = ((state.files[path]?.bytes ?? []) + bytes, mode)
        }
    }

    public func rename(_ path: String, to other: String) async throws {
        state.withLock { state in
            state.files[other] = state.files.removeValue(forKey: path)
        }
    }

    public func makeDirectory(_ path: String, mode: UInt16) async throws {
        _ = state.withLock { $0.directories.insert(path) }
    }

    public func remove(_ path: String) async throws {
        state.withLock { state in
            state.files = state.files.filter { $0.key != path && !$0.key.hasPrefix(path + "/") }
            state.damage = state.damage.filter { $0.key != path && !$0.key.hasPrefix(path + "/") }
            state.directories = state.directories.filter { $0 != path && !$0.hasPrefix(path + "/") }
        }
    }
}
