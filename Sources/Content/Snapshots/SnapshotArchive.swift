import ContentStore
public import CorbelAPI
public import Effects
import OCI
public import PKI

/// The file of an EtcdSnapshot: a tar archive, encrypted in the age format, which `age -d | tar x` unpacks.
///
///     metadata.json   the EtcdSnapshot, without what depends on the archive itself
///     pki/…           the cluster's CAs and service-account keys, as in the distribution's directory of certificates
///     etcd.db         what `etcdctl snapshot save` has written
public enum SnapshotArchive {
    /// The name of the datastore's snapshot in the archive.
    public static let database = "etcd.db"
    /// The name of the directory with the CAs and keys.
    public static let credentials = "pki"
    private static let metadata = "metadata.json"

    /// Writes an archive to `path`, and returns the key of this file. A crash leaves a part of the file.
    ///
    /// - Parameters:
    ///   - database: The path of the datastore's snapshot.
    ///   - credentials: The content of each CA and key, by its relative path.
    public static func write(
        _ snapshot: EtcdSnapshot, database: String, credentials: [String: [UInt8]], to path: String,
        for recipient: AgeRecipient, files: any FileStore
    ) async throws -> [UInt8] {
        var encryptor = try AgeEncryptor(to: recipient)
        try await files.writeDurably(path, encryptor.header, mode: 0o600)
        var start = member(metadata, snapshot.json.encoded)
        for (name, bytes) in credentials.sorted(by: { $0.key < $1.key }) {
            start += member("\(Self.credentials)/\(name)", bytes)
        }
        let header = TarHeader(name: Self.database, size: Int64(try await files.entry(at: database)?.size ?? 0))
        try await files.appendLazily(path, try encryptor.update(start + header.block), mode: 0o600)
        let chunks = files.stream(database)
        while let chunk = try await chunks.nextChunk() {
            try await files.appendLazily(path, try encryptor.update(chunk), mode: 0o600)
        }
        let end = try encryptor.update(zeros(header.padding + 2 * TarHeader.blockSize))
        try await files.append(path, end + (try encryptor.finish()), mode: 0o600)
        return encryptor.fileKey
    }

    /// Replaces `directory` with the content of the archive at `path`, which only its owner may read, and returns the
    /// metadata. After an error or a crash, the directory may have a part of the content.
    ///
    /// - Throws: `StatusError` (`invalid`) if the key is wrong or the archive is damaged.
    public static func open(
        _ path: String, with key: AgeKey, into directory: String, files: any FileStore
    ) async throws -> EtcdSnapshot {
        try await files.remove(directory)
        var decryptor = AgeDecryptor(key)
        var extractor = TarExtractor(directory: directory, files: files)
        let chunks = files.stream(path)
        while let chunk = try await chunks.nextChunk() { try await extractor.add(try decryptor.update(chunk)) }
        try await extractor.add(try decryptor.finish())
        guard extractor.completed.isSuperset(of: [metadata, database]),
            let json = try? JSONValue(parsing: try await files.read("\(directory)/\(metadata)", limit: 1 << 20))
        else { throw StatusError(.invalid, "the archive lacks \(metadata) or \(database)") }
        return EtcdSnapshot(json: json)
    }

    private static func member(_ name: String, _ bytes: [UInt8]) -> [UInt8] {
        let header = TarHeader(name: name, size: Int64(bytes.count))
        return header.block + bytes + zeros(header.padding)
    }

    private static func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }
}
