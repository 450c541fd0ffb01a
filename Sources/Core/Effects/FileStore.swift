public import APICore

/// An entry of a directory.
public struct FileEntry: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable {
        case file, directory, symbolicLink, other
    }

    /// The last component of the path.
    public var name: String
    public var kind: Kind
    /// The size of the content in bytes; meaningful only for files.
    public var size: Int
    /// The permission bits, such as `0o600`.
    public var mode: UInt16
    /// When the content was last written; `nil` if that is not known.
    public var modified: Timestamp?

    public init(name: String, kind: Kind, size: Int, mode: UInt16, modified: Timestamp? = nil) {
        self.modified = modified
        self.name = name
        self.kind = kind
        self.size = size
        self.mode = mode
    }
}

/// Read access to files. Paths are absolute.
public protocol FileReader: Sendable {
    /// Returns the whole content of a file. Throws `notFound`, and `tooLarge` if the file has more than `limit`
    /// bytes.
    func read(_ path: String, limit: Int) async throws -> [UInt8]

    /// Returns at most `count` bytes of a file from `offset` on; fewer only at its end. Throws `notFound`.
    func read(_ path: String, at offset: Int64, count: Int) async throws -> [UInt8]

    /// Returns the entry at a path, without following symbolic links; `nil` if there is none.
    func entry(at path: String) async throws -> FileEntry?

    /// Returns the entries of a directory, sorted by name and without `.` and `..`. Symbolic links are not followed.
    func list(_ directory: String) async throws -> [FileEntry]

    /// Returns the number of bytes that this process may still write to the file system of the path, which must
    /// exist.
    func freeBytes(at path: String) async throws -> Int64

    /// Returns the size in bytes of the file system of the path, which must exist.
    func totalBytes(at path: String) async throws -> Int64
}

extension FileReader {
    public func exists(_ path: String) async throws -> Bool { try await entry(at: path) != nil }
}

/// Files that survive a power cut. When a call returns, its effect is on the disk; each call documents what a crash
/// in the middle of it leaves.
///
/// A call that has started runs to its end even if the task is cancelled, so only a crash can interrupt it.
public protocol FileStore: FileReader {
    /// Replaces the whole content of a file: writes a temporary file beside it, flushes that, renames it, and flushes
    /// the directory, which must exist.
    ///
    /// A crash leaves the old content or the new one, never a mixture, and perhaps a temporary file whose name begins
    /// with `.` and ends with `.tmp`. On `noSpace` the old content stays. A boot loader that does not replay the file
    /// system's journal may still see the old content: files for the boot loader are written with
    /// ``writeInPlace(_:_:)``.
    func writeDurably(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws

    /// Overwrites the first bytes of a preallocated file, and makes them durable without touching the file system's
    /// metadata. Throws `notFound` if there is no file, and `invalid` if it is shorter than `bytes`.
    ///
    /// A crash leaves each sector old or new. Callers write no more than one sector of 512 bytes, or use a checksum
    /// and a second copy.
    func writeInPlace(_ path: String, _ bytes: [UInt8]) async throws

    /// Appends `bytes` to a file, creating it if there is none. Only one task at a time may append to a file. If the
    /// call throws, nothing stays appended.
    ///
    /// A crash leaves any number of the first bytes: records need a length or a checksum, and a reader drops a torn
    /// tail.
    func append(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws

    /// Appends `bytes` to a file like ``append(_:_:mode:)``, but without flushing them: until ``synchronize(_:)`` or
    /// the system does so, they survive a crash of this process, but not a power cut.
    func appendLazily(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws

    /// Makes appended bytes durable; does nothing if there is no file.
    func synchronize(_ path: String) async throws

    /// Renames a file within its directory, replacing an existing file of the new name. Throws `notFound` if there is
    /// no file, and `invalid` for another directory.
    ///
    /// A crash leaves the old name or the new one.
    func rename(_ path: String, to other: String) async throws

    /// Creates a directory and its missing parents; does nothing if it exists, whatever its mode.
    ///
    /// A crash leaves some of the parents.
    func makeDirectory(_ path: String, mode: UInt16) async throws

    /// Removes a file, a link (not its target) or a directory with all its content; does nothing if there is none. A
    /// directory that is a mount point is emptied and stays; mounts below it are left alone.
    ///
    /// A crash leaves a part of a directory, never a part of a file. Another call completes the removal.
    func remove(_ path: String) async throws
}

extension FileStore {
    public func appendLazily(_ path: String, _ bytes: [UInt8], mode: UInt16) async throws {
        try await append(path, bytes, mode: mode)
    }

    public func synchronize(_ path: String) async throws {}
}
