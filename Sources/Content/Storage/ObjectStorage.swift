public import ContentStore
public import CorbelAPI

/// Where the registry, snapshots and backups keep their files: a directory, or a bucket. Keys are relative paths.
///
/// A file is absent or complete, even after a crash. Failures are `StatusError`s; `requestEntityTooLarge` means that
/// the storage is full.
public protocol ObjectStorage: Sendable {
    /// Whether other processes write to the storage too.
    var isShared: Bool { get }

    /// Returns the file with this key; `nil` if there is none.
    func file(_ key: String) async throws -> StoredFile?

    /// Returns all files below a directory, at any depth, sorted by key.
    func files(below directory: String) async throws -> [StoredFile]

    /// Returns the bytes of a file from `offset` on. Throws `notFound`.
    func read(_ key: String, from offset: Int64) async throws -> ByteStream

    /// Creates or replaces a small file.
    func write(_ key: String, _ bytes: [UInt8]) async throws

    /// Removes a file; does nothing if there is none.
    func remove(_ key: String) async throws

    /// Returns the number of bytes in an upload; `nil` if it does not exist.
    func size(ofUpload key: String) async throws -> Int64?

    /// Returns the bytes of an upload from `offset` on.
    func readUpload(_ key: String, from offset: Int64) async throws -> ByteStream

    /// Appends to an upload, and creates it if necessary. After an error, any number of the first bytes are appended.
    func append(_ chunks: ByteStream, toUpload key: String) async throws

    /// Turns an upload into the file `target`, which is in the same directory, in one step.
    func commitUpload(_ key: String, as target: String) async throws

    /// Removes an upload; does nothing if there is none.
    func removeUpload(_ key: String) async throws
}

/// A file in an ``ObjectStorage``.
public struct StoredFile: Sendable, Hashable {
    public var key: String
    /// The size in bytes.
    public var size: Int64
    /// When the file was last written.
    public var modified: Timestamp

    /// The last component of the key.
    public var name: String { String(key.split(separator: "/").last ?? "") }

    public init(key: String, size: Int64, modified: Timestamp) {
        self.key = key
        self.size = size
        self.modified = modified
    }
}

extension ObjectStorage {
    /// Returns the content of a small file; `nil` if there is none.
    public func bytes(_ key: String) async throws -> [UInt8]? {
        do {
            var bytes: [UInt8] = []
            for try await chunk in try await read(key, from: 0) { bytes += chunk }
            // The stream of a cancelled reader ends early and without an error.
            try Task.checkCancellation()
            return bytes
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }
}
