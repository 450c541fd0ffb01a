public import ContentStore
public import CorbelAPI
public import Effects
import OCI
public import PKI

/// The file of an EtcdSnapshot: a compressed tar archive, encrypted in the age format, which `age -d | tar xz` unpacks.
///
///     metadata.json    the EtcdSnapshot, without what depends on the archive itself
///     objects/N.json   the objects of the ``SavedCluster``
///     layers/N.json    its layers
///     pki/…            the cluster's CAs and service-account keys, as in the distribution's directory of certificates
///     etcd.db          what `etcdctl snapshot save` has written
///
/// Reading throws `StatusError` (`invalid`) if the key is wrong or the archive is damaged.
public struct SnapshotArchive: Sendable {
    /// The name of the datastore's snapshot in the archive.
    public static let database = "etcd.db"
    /// The name of the directory with the CAs and keys.
    public static let credentials = "pki"
    private static let metadata = "metadata.json"

    private let files: any FileStore

    public init(files: any FileStore) {
        self.files = files
    }

    /// Writes an archive to `path`, and returns the key of this file. A crash leaves a part of the file.
    ///
    /// - Parameters:
    ///   - database: The path of the datastore's snapshot.
    ///   - credentials: The content of each CA and key, by its relative path.
    public func write(
        _ snapshot: EtcdSnapshot, of cluster: SavedCluster, database: String, credentials: [String: [UInt8]],
        to path: String, for recipient: AgeRecipient
    ) async throws -> [UInt8] {
        var encryptor = try AgeEncryptor(to: recipient)
        try await files.writeDurably(path, encryptor.header, mode: 0o600)
        func append(_ bytes: [UInt8]) async throws {
            let compressed = try GzipBlocks.compress(bytes)
            try await files.appendLazily(path, try encryptor.update(compressed), mode: 0o600)
        }
        // In a block of its own, so that the first kilobytes of an archive identify it.
        try await append(Self.member(Self.metadata, snapshot.json.encoded))
        var start: [UInt8] = []
        for (index, object) in cluster.objects.enumerated() {
            start += Self.member("objects/\(index).json", object.json.encoded)
        }
        for (index, layer) in cluster.layers.enumerated() { start += Self.member("layers/\(index).json", layer) }
        for (name, bytes) in credentials.sorted(by: { $0.key < $1.key }) {
            start += Self.member("\(Self.credentials)/\(name)", bytes)
        }
        let header = TarHeader(name: Self.database, size: Int64(try await files.entry(at: database)?.size ?? 0))
        try await append(start + header.block)
        let chunks = files.stream(database)
        while let chunk = try await chunks.nextChunk() { try await append(chunk) }
        try await append(Self.zeros(header.padding + 2 * TarHeader.blockSize))
        try await files.append(path, try encryptor.finish(), mode: 0o600)
        return encryptor.fileKey
    }

    /// Replaces `directory` with the content of the archive at `path`, which only its owner may read, and returns the
    /// metadata. After an error or a crash, the directory may have a part of the content.
    ///
    /// - Parameter requireRoom: Is called before each file with the size of all files so far, including that one.
    public func open(
        _ path: String, with key: AgeKey, into directory: String, requireRoom: (Int64) throws -> Void
    ) async throws -> EtcdSnapshot {
        try await files.remove(directory)
        var reader = ArchiveReader(files.stream(path), key: key)
        var size: Int64 = 0
        while let file = try await reader.nextFile() {
            size += file.size
            try Self.require(size, atMost: EtcdSnapshot.sizeLimit)
            try requireRoom(size)
            let parent = ([directory[...]] + file.name.split(separator: "/").dropLast()).joined(separator: "/")
            try await files.makeDirectory(parent, mode: 0o700)
            var bytes: [UInt8]
            repeat {
                bytes = try await reader.content(limit: GzipBlocks.blockSize)
                try await files.appendLazily("\(directory)/\(file.name)", bytes, mode: 0o600)
            } while !bytes.isEmpty
            try await files.synchronize("\(directory)/\(file.name)")
        }
        guard reader.names.isSuperset(of: [Self.metadata, Self.database]) else {
            throw StatusError(.invalid, "the archive lacks \(Self.metadata) or \(Self.database)")
        }
        return EtcdSnapshot(json: try Self.parse(try await files.read("\(directory)/\(Self.metadata)", limit: 1 << 20)))
    }

    /// Reads the metadata from the start of an archive.
    public func metadata(in archive: ByteStream, with key: AgeKey) async throws -> EtcdSnapshot {
        var reader = ArchiveReader(archive, key: key)
        guard try await reader.nextFile()?.name == Self.metadata else {
            throw StatusError(.invalid, "the archive lacks \(Self.metadata)")
        }
        return EtcdSnapshot(json: try Self.parse(try await reader.content(limit: 1 << 20)))
    }

    /// Reads the saved cluster from the start of an archive. Nothing of it is written to a disk.
    public func cluster(in archive: ByteStream, with key: AgeKey) async throws -> SavedCluster {
        var reader = ArchiveReader(archive, key: key)
        var (cluster, size) = (SavedCluster(), Int64(0))
        while let file = try await reader.nextFile(), file.name != Self.database {
            // Objects come first, and take more memory once they are parsed.
            let isObject = file.name.hasPrefix("objects/")
            size += file.size
            try Self.require(size, atMost: isObject ? 64 << 20 : 512 << 20)
            let bytes = try await reader.content(limit: Int(file.size))
            if isObject { cluster.objects.append(Unstructured(json: try Self.parse(bytes))) }
            if file.name.hasPrefix("layers/") { cluster.layers.append(bytes) }
        }
        return cluster
    }

    private static func require(_ size: Int64, atMost limit: Int64) throws {
        if size > limit { throw StatusError(.invalid, "the archive's files have more than the allowed \(limit) bytes") }
    }

    private static func parse(_ bytes: [UInt8]) throws -> JSONValue {
        guard let json = try? JSONValue(parsing: bytes), json.objectValue != nil else {
            throw StatusError(.invalid, "the archive is damaged: one of its objects is not JSON")
        }
        return json
    }

    private static func member(_ name: String, _ bytes: [UInt8]) -> [UInt8] {
        let header = TarHeader(name: name, size: Int64(bytes.count))
        return header.block + bytes + zeros(header.padding)
    }

    private static func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }
}
