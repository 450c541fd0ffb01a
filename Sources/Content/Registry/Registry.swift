public import ContentStore
import CorbelAPI
public import Effects
public import OCI
public import Storage

/// OCI content in a directory or a bucket: the hub's registry, and the cache of a host.
///
/// The first component of a repository is its project, and all repositories of a project share their blobs. A process
/// creates one registry for a storage; copies of it share their state.
public struct Registry: ContentStore {
    let storage: any ObjectStorage
    let time: any TimeSource
    let random: any RandomSource
    let uploads = Uploads()

    public init(storage: any ObjectStorage, time: any TimeSource, random: any RandomSource) {
        self.storage = storage
        self.time = time
        self.random = random
    }

    /// Creates a registry in a directory, which is created with the first write.
    public init(directory: String, files: any FileStore, time: any TimeSource, random: any RandomSource) {
        self.init(storage: DirectoryStorage(root: directory, disk: files), time: time, random: random)
    }

    // MARK: Blobs

    /// Returns the file in which the registry in `directory` keeps a blob. The file never changes, so it may be linked.
    public static func path(ofBlob digest: Digest, in repository: Repository, below directory: String) -> String {
        "\(directory)/\(StorageKey.blob(digest, in: repository))"
    }

    public func size(ofBlob digest: Digest, in repository: Repository) async throws -> Int64? {
        try await storage.file(StorageKey.blob(digest, in: repository))?.size
    }

    public func readBlob(_ digest: Digest, in repository: Repository, from offset: Int64) async throws -> ByteStream {
        do {
            return try await storage.read(StorageKey.blob(digest, in: repository), from: offset)
        } catch let error as StatusError where error.reason == .notFound {
            throw StatusError(.notFound, "the project \(repository.project) has no blob \(digest)")
        }
    }

    /// Returns the blobs that a repository shares with the others of its project, the newest first.
    public func blobs(in repository: Repository) async throws -> [Descriptor] {
        let files = try await storage.files(below: "\(StorageKey.blobs)/\(repository.project)")
        return files.filter { !$0.isTemporary }.sorted { $0.modified > $1.modified }.compactMap { file in
            file.digest.map { Descriptor(mediaType: .bytes, digest: $0, size: file.size) }
        }
    }

    /// Removes a blob, whatever refers to it; does nothing if there is none.
    public func removeBlob(_ digest: Digest, in repository: Repository) async throws {
        try await storage.remove(StorageKey.blob(digest, in: repository))
    }

    // MARK: Manifests

    public func manifest(_ reference: ManifestReference, in repository: Repository) async throws -> ImageManifest? {
        guard let digest = try await digest(of: reference, in: repository),
            let bytes = try await storage.bytes(StorageKey.manifest(digest, in: repository))
        else { return nil }
        guard let manifest = try? ImageManifest(bytes: bytes), manifest.digest == digest else {
            throw StatusError(.internalError, "the manifest \(repository)@\(digest) is damaged: push it again")
        }
        return manifest
    }

    func digest(of reference: ManifestReference, in repository: Repository) async throws -> Digest? {
        switch reference {
        case .digest(let digest): return digest
        case .tag(let tag):
            let bytes = try await storage.bytes(key(ofTag: tag, in: repository))
            return bytes.flatMap { Digest(String(repairing: $0)) }
        }
    }

    private func key(ofTag tag: String, in repository: Repository) throws -> String {
        guard ManifestReference(tag) == .tag(tag) else {
            throw StatusError(
                .badRequest, "\"\(tag)\" is not a tag: expected up to 128 letters, digits, `_`, `.` and `-`")
        }
        return "\(StorageKey.tags(in: repository))/\(tag)"
    }

    public func tags(in repository: Repository) async throws -> [String] {
        try await storage.files(below: StorageKey.tags(in: repository)).filter { !$0.isTemporary }.map(\.name)
    }

    /// - Throws: `notFound` if a blob is missing, and `badRequest` if it has another size than the manifest states.
    public func writeManifest(_ manifest: ImageManifest, tag: String?, in repository: Repository) async throws {
        for blob in manifest.blobs {
            guard try await retain(blob.digest, in: repository),
                let size = try await size(ofBlob: blob.digest, in: repository)
            else {
                throw StatusError(.notFound, "the manifest refers to the blob \(blob.digest): push that first")
            }
            guard size == blob.size else {
                throw StatusError(.badRequest, "size: the blob \(blob.digest) has \(size) bytes, not \(blob.size)")
            }
        }
        let tagKey = try tag.map { try key(ofTag: $0, in: repository) }
        try await storage.write(StorageKey.manifest(manifest.digest, in: repository), manifest.bytes)
        if let key = referrerKey(of: manifest, in: repository) {
            try await storage.write(key, manifest.descriptor.json.encoded)
        }
        if let tagKey { try await storage.write(tagKey, Array(manifest.digest.description.utf8)) }
    }

    /// Removes a tag, or a manifest with all its tags. Its blobs stay until they are collected.
    public func removeManifest(_ reference: ManifestReference, in repository: Repository) async throws {
        if case .tag(let tag) = reference { return try await storage.remove(key(ofTag: tag, in: repository)) }
        guard let manifest = try await manifest(reference, in: repository) else { return }
        for tag in try await tags(in: repository) {
            guard try await digest(of: .tag(tag), in: repository) == manifest.digest else { continue }
            try await storage.remove(key(ofTag: tag, in: repository))
        }
        if let key = referrerKey(of: manifest, in: repository) { try await storage.remove(key) }
        try await storage.remove(StorageKey.manifest(manifest.digest, in: repository))
    }

    /// Removes the manifests of a removed index that no tag and no other index refers to. No client could find them
    /// again, so their blobs would stay forever.
    func removeManifests(of index: ImageManifest, in repository: Repository, keeping used: Set<Digest>) async throws {
        var unused = Set(index.manifests.map(\.digest)).subtracting(used)
        guard !unused.isEmpty else { return }
        for tag in try await tags(in: repository) {
            if let tagged = try await digest(of: .tag(tag), in: repository) { unused.remove(tagged) }
        }
        for other in try await manifests(in: repository.project) where other.repository == repository {
            unused.subtract(try await manifest(.digest(other.digest), in: repository)?.manifests.map(\.digest) ?? [])
        }
        for digest in unused { try await removeManifest(.digest(digest), in: repository) }
    }

    private func referrerKey(of manifest: ImageManifest, in repository: Repository) -> String? {
        manifest.subject.map { "\(StorageKey.referrers(of: $0.digest, in: repository))/\(manifest.digest.hexadecimal)" }
    }

    /// Returns the manifests whose subject is `subject`, sorted by digest.
    public func referrers(of subject: Digest, in repository: Repository) async throws -> [Descriptor] {
        var referrers: [Descriptor] = []
        for file in try await storage.files(below: StorageKey.referrers(of: subject, in: repository)) {
            guard !file.isTemporary, let bytes = try await storage.bytes(file.key),
                let descriptor = (try? JSONValue(parsing: bytes)).flatMap({ Descriptor(json: $0) })
            else { continue }
            referrers.append(descriptor)
        }
        return referrers
    }

    /// Returns all manifests of a project, with or without a tag.
    public func manifests(in project: String) async throws -> [(repository: Repository, digest: Digest)] {
        try await storage.files(below: "\(StorageKey.repositories)/\(project)").compactMap { file in
            guard let repository = file.repositoryOfManifest, let digest = file.digest else { return nil }
            return (repository, digest)
        }
    }
}
