import ContentStore
import CorbelAPI
public import Effects
import Storage

/// A directory or a bucket with backups. A new backup is an upload until it has been verified.
public struct BackupStorage: Sendable {
    public struct File: Sendable, Hashable {
        public var name: String
        public var size: Int64
        var modified: Timestamp?
        public var isDamaged = false
    }

    static let suffix = ".tar.age"
    private static let damageSuffix = ".damaged"

    /// The path or the URL, with a final slash.
    let root: String
    private let storage: any ObjectStorage
    /// Lists the files that may be backups. Other things may share the directory or the bucket.
    private let candidates: @Sendable () async throws -> [StoredFile]

    /// The directory is created with its first backup.
    public init(directory: String, files: any FileStore) {
        root = directory.hasSuffix("/") ? directory : directory + "/"
        let storage = DirectoryStorage(root: root, disk: files)
        self.storage = storage
        candidates = { try await storage.topLevelFiles() }
    }

    /// - Throws: If the bucket is unreachable or refuses the key.
    public init(_ configuration: BucketConfiguration, files: any FileStore, time: any TimeSource) async throws {
        root = configuration.location.description
        let bucket = try await configuration.open(files: files, time: time)
        storage = bucket
        candidates = { try await bucket.files(startingWith: BackupName.prefix) }
    }

    /// Returns the files that may be backups, sorted by name.
    public func list() async throws -> [File] {
        var found = try await candidates().map { File(name: $0.key, size: $0.size, modified: $0.modified) }
        let names = Set(found.map(\.name))
        for index in found.indices { found[index].isDamaged = names.contains(found[index].name + Self.damageSuffix) }
        return found.filter { $0.name.hasSuffix(Self.suffix) && !$0.name.contains("/") }
    }

    /// Returns the names of the files that may be backups and are not marked as damaged, sorted.
    public func names() async throws -> [String] { try await list().filter { !$0.isDamaged }.map(\.name) }

    /// Records the result of a verification next to the backup, where every hub and every rotation finds it.
    func mark(_ name: String, isDamaged: Bool) async throws {
        let mark = name + Self.damageSuffix
        guard try await contains(mark) != isDamaged else { return }
        if isDamaged { try await storage.write(mark, []) } else { try await remove(mark) }
    }

    /// Whether a file has this name.
    public func contains(_ name: String) async throws -> Bool { try await size(of: name) != nil }

    /// Returns `nil` if no file has this name.
    func size(of name: String) async throws -> Int64? { try await storage.file(name)?.size }

    func read(_ name: String) async throws -> ByteStream { try await storage.read(name, from: 0) }

    func remove(_ name: String) async throws { try await storage.remove(name) }

    /// Replaces an upload, and returns what the storage then has.
    func upload(_ content: ByteStream, as upload: String) async throws -> ByteStream {
        try await removeUpload(upload)
        try await storage.append(content, toUpload: upload)
        return try await storage.readUpload(upload, from: 0)
    }

    func commit(_ upload: String, as name: String) async throws {
        try await requireUnused(name)
        let expected = try await storage.size(ofUpload: upload)
        try await storage.commitUpload(upload, as: name)
        guard try await size(of: name) != expected else { return }
        try await remove(name)
        throw StatusError(.internalError, "\(root) has not stored all parts of \(name): try again")
    }

    func removeUpload(_ upload: String) async throws { try await storage.removeUpload(upload) }

    /// Throws unless files can be written and removed.
    public func requireWritable() async throws {
        let probe = ".corbel-probe.part"
        _ = try await upload(
            ByteStream {
                $0.yield([0])
                $0.finish()
            }, as: probe)
        try await removeUpload(probe)
    }

    func requireUnused(_ name: String) async throws {
        guard try await size(of: name) != nil else { return }
        throw StatusError(.conflict, "\(root)\(name) exists, and a backup replaces nothing: name a new file")
    }
}

extension FileReader {
    /// Keeps backups from filling a disk that a hub may need too.
    func requireRoom(for bytes: Int64, in directory: String) async throws {
        let needed = bytes + min(256 << 20, try await totalBytes(at: directory) / 20)
        let free = try await freeBytes(at: directory)
        guard free < needed else { return }
        throw StatusError(
            .conflict,
            "\(directory) has \(free >> 20) MiB free, but needs over \(needed >> 20) MiB: make room there"
        )
    }
}
