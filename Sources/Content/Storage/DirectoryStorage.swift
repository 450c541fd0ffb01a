public import ContentStore
import CorbelAPI
public import Effects
import Synchronization

/// Storage in a local directory. An upload is a file that is flushed and then renamed.
public struct DirectoryStorage: ObjectStorage {
    private static let chunkSize = 256 << 10
    /// The bytes that uploads leave free for the store and the logs; on a small disk, a twentieth of it.
    private static let reservedBytes: Int64 = 256 << 20

    private let root: String
    private let disk: any FileStore

    /// - Parameter root: The directory, which is created with its first file.
    public init(root: String, disk: any FileStore) {
        self.root = root
        self.disk = disk
    }

    public var isShared: Bool { false }

    public func file(_ key: String) async throws -> StoredFile? {
        let entry = try await mappingErrors { try await disk.entry(at: path(key)) }
        return entry.flatMap { $0.kind == .directory ? nil : StoredFile(key: key, $0) }
    }

    /// Returns the files directly in the directory, sorted by name.
    public func topLevelFiles() async throws -> [StoredFile] {
        try await entries(of: "").filter { $0.kind == .file }.map { StoredFile(key: $0.name, $0) }
    }

    public func files(below directory: String) async throws -> [StoredFile] {
        var found: [StoredFile] = []
        var pending = [directory]
        while let parent = pending.popLast() {
            for entry in try await entries(of: parent) {
                let key = "\(parent)/\(entry.name)"
                if entry.kind == .directory { pending.append(key) } else { found.append(StoredFile(key: key, entry)) }
            }
        }
        return found.sorted { $0.key < $1.key }
    }

    private func entries(of directory: String) async throws -> [FileEntry] {
        try await mappingErrors { try await disk.exists(path(directory)) ? disk.list(path(directory)) : [] }
    }

    public func read(_ key: String, from offset: Int64) async throws -> ByteStream {
        guard let entry = try await mappingErrors({ try await disk.entry(at: path(key)) }) else {
            throw StatusError(.notFound, "\(key) does not exist")
        }
        // The size of a symbolic link is not that of its file.
        let size = entry.kind == .file ? Int64(entry.size) : .max
        let position = Mutex(offset)
        return ByteStream(unfolding: {
            let start = position.withLock { $0 }
            guard start < size else { return nil }
            let chunk = try await mappingErrors {
                try await disk.read(path(key), at: start, count: min(Self.chunkSize, Int(size - start)))
            }
            position.withLock { $0 += Int64(chunk.count) }
            return chunk.isEmpty ? nil : chunk
        })
    }

    public func write(_ key: String, _ bytes: [UInt8]) async throws {
        try await mappingErrors {
            try await makeParent(of: key)
            try await disk.writeDurably(path(key), bytes, mode: 0o600)
        }
    }

    public func remove(_ key: String) async throws { try await mappingErrors { try await disk.remove(path(key)) } }

    public func size(ofUpload key: String) async throws -> Int64? { try await file(key)?.size }

    public func readUpload(_ key: String, from offset: Int64) async throws -> ByteStream {
        try await read(key, from: offset)
    }

    public func append(_ chunks: ByteStream, toUpload key: String) async throws {
        let reserve = try await mappingErrors {
            try await makeParent(of: key)
            try await disk.appendLazily(path(key), [], mode: 0o600)
            return min(Self.reservedBytes, try await disk.totalBytes(at: root) / 20)
        }
        var next = try await chunks.nextChunk()
        while let chunk = next {
            // The next chunk is received and hashed while this one is written.
            async let written: Void = append(chunk, to: key, leaving: reserve)
            next = try await chunks.nextChunk()
            try await written
        }
    }

    private func append(_ chunk: [UInt8], to key: String, leaving reserve: Int64) async throws {
        try await mappingErrors {
            guard try await disk.freeBytes(at: root) - Int64(chunk.count) >= reserve else {
                throw EffectError(.noSpace, "\(reserve) bytes must remain free")
            }
            try await disk.appendLazily(path(key), chunk, mode: 0o600)
        }
    }

    public func commitUpload(_ key: String, as target: String) async throws {
        try await mappingErrors {
            try await disk.synchronize(path(key))
            try await disk.rename(path(key), to: path(target))
        }
    }

    public func removeUpload(_ key: String) async throws { try await remove(key) }

    private func path(_ key: String) -> String { "\(root)/\(key)" }

    private func makeParent(of key: String) async throws {
        try await disk.makeDirectory(path(key.split(separator: "/").dropLast().joined(separator: "/")), mode: 0o700)
    }

    private func mappingErrors<Value>(_ body: () async throws -> Value) async throws -> Value {
        do {
            return try await body()
        } catch let error as EffectError where error.code == .noSpace {
            throw StatusError(
                .requestEntityTooLarge, "the disk is full (\(error)): delete what is unused, or enlarge the disk")
        } catch let error as EffectError {
            throw StatusError(error.code == .notFound ? .notFound : .internalError, error.message)
        }
    }
}

extension StoredFile {
    fileprivate init(key: String, _ entry: FileEntry) {
        self.init(key: key, size: Int64(entry.size), modified: entry.modified ?? Timestamp(seconds: 0))
    }
}
