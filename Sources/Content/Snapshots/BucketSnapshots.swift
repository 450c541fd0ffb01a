import ContentStore
public import CorbelAPI
public import Effects
import OCI
import Storage

/// The archives in S3-compatible storage, each at `PREFIX/PROJECT/SNAPSHOT/DIGEST.tar.gz.age`.
public struct BucketSnapshots: Sendable {
    private let storage: any ObjectStorage

    /// - Parameters:
    ///   - secret: The Secret that the bucket names.
    ///   - http: Creates a client with an identity, for the server at a URL.
    /// - Throws: `invalid` if the URL has another form, or the Secret lacks an entry.
    public init(
        _ bucket: SnapshotBucket, secret: Secret, time: any TimeSource,
        http: (ClientIdentity, _ url: String) throws -> any HTTPClient
    ) throws {
        guard let location = S3Location(bucket.url) else {
            throw StatusError(.invalid, "\"\(bucket.url)\" is not of the form https://HOST[:PORT]/BUCKET[/PREFIX]")
        }
        let entries = secret.encodedData.compactMapValues(Base64.decode)
        let values = entries.mapValues { String(repairing: $0).filter { !$0.isWhitespace } }
        guard let credentials = try? AWSCredentials(environment: values) else {
            throw StatusError(
                .invalid, "the Secret \(secret.name) needs the entries AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
        }
        let client = try http(ClientIdentity(caBundle: entries["ca.crt"] ?? []), bucket.url)
        storage = S3Storage(location, credentials: credentials, http: client, time: time)
    }

    /// Copies the archive at `path` to the bucket, unless it is there. An interrupted copy resumes.
    public func write(_ snapshot: EtcdSnapshot, from path: String, files: any FileReader) async throws {
        let (target, upload) = (key(of: snapshot), key(of: snapshot) + ".upload")
        if try await storage.file(target)?.size == snapshot.bytes { return try await storage.removeUpload(upload) }
        let offset = try await storage.size(ofUpload: upload) ?? 0
        try await storage.append(files.stream(path, range: offset..<Int64.max), toUpload: upload)
        guard try await storage.size(ofUpload: upload) == snapshot.bytes else {
            try await storage.removeUpload(upload)
            throw StatusError(.conflict, "the parts in the bucket do not add up to the archive")
        }
        try await storage.commitUpload(upload, as: target)
    }

    /// Removes the archive of a snapshot, and the parts of an interrupted copy.
    public func remove(_ name: String, of project: String) async throws {
        for file in try await storage.files(below: "\(project)/\(name)") { try await storage.remove(file.key) }
    }

    /// Returns the complete archives of a cluster.
    public func archives(of cluster: String, in project: String) async throws -> [ArchiveCopy] {
        let prefix = "\(project)/\(ObjectName.snapshot("", of: cluster))"
        return try await storage.files(below: project).compactMap { file in
            guard file.key.hasPrefix(prefix), let match = file.key.firstMatch(of: /\/([0-9a-f]{64})\.tar\.gz\.age$/),
                let digest = Digest("sha256:\(match.1)")
            else { return nil }
            let blob = Descriptor(mediaType: .bytes, digest: digest, size: file.size)
            return ArchiveCopy(location: file.key, blob: blob) { try await storage.read(file.key, from: $0) }
        }
    }

    func read(_ snapshot: EtcdSnapshot, from offset: Int64) async throws -> ByteStream {
        try await storage.read(key(of: snapshot), from: offset)
    }

    private func key(of snapshot: EtcdSnapshot) -> String {
        "\(snapshot.namespace)/\(snapshot.name)/\(snapshot.blob?.digest.hexadecimal ?? "").tar.gz.age"
    }
}
