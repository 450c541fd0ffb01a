import ContentStore
public import CorbelAPI
import Effects
public import OCI
import Storage

extension Registry {
    /// A blob that nothing refers to.
    public struct Garbage: Sendable, Hashable {
        public var project: String
        public var digest: Digest
        /// The size in bytes.
        public var size: Int64

        public var json: JSONValue {
            ["project": .string(project), "digest": .string(digest.description), "size": .integer(size)]
        }
    }

    /// How long an upload is kept after its last byte.
    static let uploadLifetime = Duration.seconds(24 * 3600)
    /// How exactly the last use of a manifest is recorded.
    private static let manifestUsePrecision = Duration.seconds(24 * 3600)
    /// How exactly the last use of a blob is recorded.
    private static let usePrecision = Duration.seconds(60)

    /// Restarts the grace period of a blob, because a manifest or an object is about to refer to it.
    ///
    /// - Returns: Whether the blob exists.
    @discardableResult
    func retain(_ digest: Digest, in repository: Repository) async throws -> Bool {
        guard let blob = try await storage.file(StorageKey.blob(digest, in: repository)) else { return false }
        if try await time.now - lastUse(of: blob, digest, in: repository) < Self.usePrecision { return true }
        try await storage.write(StorageKey.use(of: digest, in: repository), [])
        // A collection may have removed the blob before it could see the mark.
        return try await size(ofBlob: digest, in: repository) != nil
    }

    private func lastUse(of blob: StoredFile, _ digest: Digest, in repository: Repository) async throws -> Timestamp {
        let mark = try await storage.file(StorageKey.use(of: digest, in: repository))
        return max(blob.modified, mark?.modified ?? blob.modified)
    }

    /// Returns the projects that have content, sorted.
    public func projects() async throws -> [String] {
        let files = try await storage.files(below: StorageKey.blobs) + storage.files(below: StorageKey.repositories)
        return Set(files.map(\.project)).sorted()
    }

    /// Returns the bytes of the blobs and unfinished uploads of each project that has any.
    public func sizes() async throws -> [String: Int64] {
        try await storage.files(below: StorageKey.blobs).reduce(into: [:]) { $0[$1.project, default: 0] += $1.size }
    }

    /// Removes the manifests of a project, with their tags, that have been neither used nor pushed for some time.
    ///
    /// - Parameters:
    ///   - keepsTag: Whether a tag in a repository counts as used although no root names it.
    ///   - onUnused: Receives each `REPOSITORY:TAG` that goes with its manifest.
    /// - Returns: The manifests that were removed, or that would be in a dry run.
    public func collectManifests(
        in project: String, keeping roots: ContentRoots, retention: Duration, isDryRun: Bool,
        keepsTag: (Repository, _ isImageFile: Bool) -> Bool, onUnused: (String) -> Void = { _ in }
    ) async throws -> Set<Digest> {
        let graph = try await ContentGraph(of: project, in: self)
        var roots = roots
        for (tag, digest) in graph.tags where keepsTag(tag.repository, graph.imageFiles.contains(digest)) {
            roots.digests[digest] = ""
        }
        let used = graph.users(from: roots)
        for entry in graph.manifests where max(.zero, time.now - entry.written) < retention {
            roots.digests[entry.digest] = ""
        }
        let kept = graph.users(from: roots)
        let unused = Set(graph.manifests.map(\.digest).filter { kept[$0] == nil })
        var removed = unused
        defer {
            for (tag, digest) in graph.tags where removed.contains(digest) { onUnused("\(tag.repository):\(tag.name)") }
        }
        if isDryRun { return removed }
        for (repository, digest, written) in graph.manifests {
            let key = StorageKey.manifest(digest, in: repository)
            if unused.contains(digest) {
                guard try await storage.file(key)?.modified == written else {
                    removed.remove(digest)
                    continue
                }
                try await removeManifest(.digest(digest), in: repository)
            } else if used[digest] != nil, time.now - written > Self.manifestUsePrecision,
                let bytes = try await storage.bytes(key)
            {
                // The time of the file records the last use. A full disk must not keep blobs from being collected.
                try? await storage.write(key, bytes)
            }
        }
        return removed
    }

    /// Removes the blobs of a project that neither `roots` nor a manifest refers to, and abandoned uploads.
    ///
    /// - Parameters:
    ///   - removed: The manifests that a dry run would have removed.
    ///   - gracePeriod: How long a blob is kept after it was last written, because what refers to it is written later.
    ///     It has to be longer than the time since `roots` were read.
    /// - Returns: The blobs that were removed, or that would be in a dry run.
    @discardableResult
    public func collectGarbage(
        in project: String, keeping roots: Set<Digest>, ignoring removed: Set<Digest> = [], gracePeriod: Duration,
        isDryRun: Bool = false
    ) async throws -> [Garbage] {
        let (now, repository) = (time.now, Repository.content(of: project))
        let files = try await storage.files(below: "\(StorageKey.blobs)/\(project)")
        var used = roots
        for (repository, digest) in try await manifests(in: project) where !isDryRun || !removed.contains(digest) {
            used.formUnion(try await manifest(.digest(digest), in: repository)?.blobs.map(\.digest) ?? [])
        }
        var garbage: [Garbage] = []
        for file in files where !file.isTemporary {
            guard let digest = file.digest, !used.contains(digest) else { continue }
            // A file from the future counts as new.
            let age = max(.zero, now - (try await lastUse(of: file, digest, in: repository)))
            guard age >= gracePeriod else { continue }
            if !isDryRun { try await storage.remove(file.key) }
            garbage.append(Garbage(project: project, digest: digest, size: file.size))
        }
        if !isDryRun { try await removeTemporary(files, olderThan: max(gracePeriod, Self.uploadLifetime)) }
        return garbage
    }

    /// Removes a project's unfinished uploads that have received nothing for a while.
    public func removeUploads(in project: String, idleFor age: Duration) async throws {
        let files = try await storage.files(below: "\(StorageKey.blobs)/\(project)")
        try await removeTemporary(files.filter { $0.key.contains(".upload") }, olderThan: age)
    }

    private func removeTemporary(_ files: [StoredFile], olderThan age: Duration) async throws {
        // An upload may consist of several files.
        let groups = Dictionary(grouping: files.filter(\.isTemporary)) { $0.key.split(separator: "/").prefix(3) }
        for group in groups.values where group.allSatisfy({ time.now - $0.modified > age }) {
            for file in group where try await storage.file(file.key).map({ time.now - $0.modified > age }) == true {
                try await storage.remove(file.key)
            }
        }
    }

    /// Removes all content of a project.
    ///
    /// - Returns: The blobs that were removed, or that would be in a dry run.
    @discardableResult
    public func removeProject(_ project: String, isDryRun: Bool = false) async throws -> [Garbage] {
        guard Repository(project)?.project == project else { return [] }
        let manifests = try await storage.files(below: "\(StorageKey.repositories)/\(project)")
        let blobs = try await storage.files(below: "\(StorageKey.blobs)/\(project)")
        for file in isDryRun ? [] : manifests + blobs { try await storage.remove(file.key) }
        return blobs.compactMap { file in file.digest.map { Garbage(project: project, digest: $0, size: file.size) } }
    }
}
