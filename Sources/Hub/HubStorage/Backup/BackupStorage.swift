import ContentStore
import CorbelAPI
public import Effects
import Registry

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
    private let files: any FileStore
    private let bucket: S3Storage?

    /// The directory is created with its first backup.
    public init(directory: String, files: any FileStore) {
        root = directory.hasSuffix("/") ? directory : directory + "/"
        self.files = files
        bucket = nil
    }

    /// - Throws: If the bucket is unreachable or refuses the key.
    public init(_ configuration: BucketConfiguration, files: any FileStore, time: any TimeSource) async throws {
        root = configuration.location.description
        self.files = files
        bucket = try await configuration.open(files: files, time: time)
    }

    /// Returns the files that may be backups, sorted by name.
    public func list() async throws -> [File] {
        var found: [File] = []
        if let bucket {
            found = try await bucket.files(startingWith: BackupName.prefix).map {
                File(name: $0.key, size: $0.size, modified: $0.modified)
            }
        } else if try await files.exists(root) {
            found = try await files.list(root).filter { $0.kind == .file }.map {
                File(name: $0.name, size: Int64($0.size), modified: $0.modified)
            }
        }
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
        guard isDamaged else { return try await remove(mark) }
        if let bucket { return try await bucket.write(mark, []) }
        try await files.writeDurably(root + mark, [], mode: 0o600)
    }

    /// Whether a file, and not a directory, has this name.
    public func contains(_ name: String) async throws -> Bool {
        if let bucket { return try await bucket.file(name) != nil }
        return try await files.entry(at: root + name).map { $0.kind != .directory } ?? false
    }

    /// Returns `nil` if nothing has this name.
    func size(of name: String) async throws -> Int64? {
        if let bucket { return try await bucket.file(name)?.size }
        return try await files.entry(at: root + name).map { Int64($0.size) }
    }

    func read(_ name: String) async throws -> ByteStream {
        try await bucket?.read(name, from: 0) ?? files.stream(root + name)
    }

    func remove(_ name: String) async throws {
        if let bucket { try await bucket.remove(name) } else { try await files.remove(root + name) }
    }

    /// Replaces an upload, and returns what the storage then has.
    func upload(_ content: ByteStream, as upload: String) async throws -> ByteStream {
        try await removeUpload(upload)
        if let bucket {
            try await bucket.append(content, toUpload: upload)
            return try await bucket.readUpload(upload, from: 0)
        }
        try await files.makeDirectory(root, mode: 0o700)
        for try await chunk in content {
            try await files.requireRoom(for: Int64(chunk.count), in: root)
            try await files.appendLazily(root + upload, chunk, mode: 0o600)
        }
        try await files.synchronize(root + upload)
        return files.stream(root + upload)
    }

    func commit(_ upload: String, as name: String) async throws {
        try await requireUnused(name)
        guard let bucket else { return try await files.rename(root + upload, to: root + name) }
        let expected = try await bucket.size(ofUpload: upload)
        try await bucket.commitUpload(upload, as: name)
        guard try await size(of: name) != expected else { return }
        try await remove(name)
        throw StatusError(.internalError, "\(root) has not stored all parts of \(name): try again")
    }

    func removeUpload(_ upload: String) async throws {
        if let bucket { try await bucket.removeUpload(upload) } else { try await remove(upload) }
    }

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
