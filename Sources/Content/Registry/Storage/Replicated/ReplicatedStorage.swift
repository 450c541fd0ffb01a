public import ContentStore
import CorbelAPI
public import Effects
import OCI
public import ResourceStore
public import Storage
import Synchronization

/// Storage that the servers of one store share without a bucket. The store has the manifests, the tags and the list of
/// blobs. Each server has the blobs in a directory, and a blob is listed only once a second server has it too.
///
/// An upload can be continued only at the server that has started it.
public final class ReplicatedStorage: ObjectStorage {
    /// How long a new copy may wait for the second one, after which its blob is listed.
    private static let listingDelay = Duration.seconds(900)

    private let index: FileIndex
    /// This server's blobs and uploads.
    private let own: Registry
    private let peers: @Sendable () async throws -> [any BlobPeer]
    private let missing = Mutex<Int?>(nil)

    /// - Parameter peers: Returns all other servers, whether they are reachable or not.
    public init(
        directory: String, store: any ResourceStore, files: any FileStore, time: any TimeSource,
        random: any RandomSource, peers: @escaping @Sendable () async throws -> [any BlobPeer]
    ) {
        index = FileIndex(store: store)
        own = Registry(directory: directory, files: files, time: time, random: random)
        self.peers = peers
    }

    public var isShared: Bool { true }

    /// A blob that no reachable server has counts as absent, so that it can be pushed again.
    public func file(_ key: String) async throws -> StoredFile? {
        if key.hasSuffix(".upload") { return try await own.storage.file(key) }
        guard let file = try await index.file(key) else { return nil }
        guard StorageKey.blob(at: key) != nil, try await !hasCopy(key) else { return file }
        return try await holder(of: key).peer == nil ? nil : file
    }

    public func files(below directory: String) async throws -> [StoredFile] {
        let uploads = try await own.storage.files(below: directory).filter { $0.key.hasSuffix(".upload") }
        return try await index.files(below: directory) + uploads
    }

    public func read(_ key: String, from offset: Int64) async throws -> ByteStream {
        guard let content = try await index.content(key) else { throw StatusError(.notFound, "\(key) does not exist") }
        guard StorageKey.blob(at: key) != nil else {
            return ByteStream { continuation in
                continuation.yield(Array(content.dropFirst(Int(offset))))
                continuation.finish()
            }
        }
        if try await hasCopy(key) { return try await readCopy(key, from: offset) }
        return try await readFromPeer(key, from: offset)
    }

    public func write(_ key: String, _ bytes: [UInt8]) async throws {
        try await index.write(StoredFile(key: key, size: Int64(bytes.count), modified: own.time.now), content: bytes)
    }

    /// The other servers' copies of a blob stay until their ``synchronize()`` removes them.
    public func remove(_ key: String) async throws {
        try await index.remove(key)
        try await own.storage.remove(key)
    }

    public func size(ofUpload key: String) async throws -> Int64? { try await own.storage.size(ofUpload: key) }

    public func readUpload(_ key: String, from offset: Int64) async throws -> ByteStream {
        try await own.storage.readUpload(key, from: offset)
    }

    public func append(_ chunks: ByteStream, toUpload key: String) async throws {
        try await own.storage.append(chunks, toUpload: key)
    }

    public func commitUpload(_ key: String, as target: String) async throws {
        let size = try await self.size(ofUpload: key) ?? 0
        try await own.storage.commitUpload(key, as: target)
        let copy = try await firstPeer { peer in
            try await peer.fetchCopy(target, size: size)
            return true
        }
        if let failure = copy.failure {
            throw StatusError(.serviceUnavailable, "no other hub has stored a copy of the blob (\(failure)): try again")
        }
        try await index.write(StoredFile(key: target, size: size, modified: own.time.now))
    }

    public func removeUpload(_ key: String) async throws { try await own.storage.removeUpload(key) }

    // MARK: Replication

    /// How many blobs this server lacks that another has or may have; `nil` until ``synchronize()`` has counted them.
    public var missingBlobs: Int? { missing.withLock { $0 } }

    /// Returns the blobs that a store lists, as paths in the directory of each server.
    public static func blobPaths(in store: any ResourceStore) async throws -> [String] {
        try await FileIndex(store: store).files(below: StorageKey.blobs).filter { !$0.isTemporary }.map(\.key)
    }

    /// Copies the blobs that this server lacks, and removes its copies of collected ones.
    public func synchronize() async throws {
        let listed = try await index.files(below: StorageKey.blobs).filter { !$0.isTemporary }
        for project in try await own.projects() {
            let used = Set(listed.filter { $0.project == project }.compactMap(\.digest))
            try await own.collectGarbage(in: project, keeping: used, gracePeriod: Self.listingDelay)
        }
        let present = Set(try await own.storage.files(below: StorageKey.blobs).map(\.key))
        let absent = listed.filter { !present.contains($0.key) }
        var count = absent.count
        defer { missing.withLock { $0 = count } }
        for file in absent {
            missing.withLock { $0 = count }
            let search = try await holder(of: file.key)
            if search.peer != nil { try await fetchCopy(file.key, size: file.size) }
            if search.failure == nil { count -= 1 }
        }
    }

    private struct Search: Sendable {
        var peer: (any BlobPeer)?
        /// The error of one of the peers, if none was found.
        var failure: String?
    }

    private func holder(of key: String) async throws -> Search {
        try await firstPeer { try await $0.hasCopy(key) }
    }

    private func readFromPeer(_ key: String, from offset: Int64) async throws -> ByteStream {
        guard let peer = try await holder(of: key).peer else {
            throw StatusError(.serviceUnavailable, "no reachable hub has \(key): start the others, or push it again")
        }
        return try await peer.readCopy(key, from: offset)
    }

    /// Tries all peers at once, so that one that is down delays nothing.
    private func firstPeer(where test: @escaping @Sendable (any BlobPeer) async throws -> Bool) async throws -> Search {
        let all = try await peers()
        return await withTaskGroup(of: Search.self, returning: Search.self) { group in
            for peer in all {
                group.addTask {
                    do { return Search(peer: try await test(peer) ? peer : nil) } catch {
                        return Search(failure: "\(error)")
                    }
                }
            }
            var failure: String?
            while let search = await group.next() {
                failure = search.failure ?? failure
                guard search.peer != nil else { continue }
                group.cancelAll()
                return search
            }
            return Search(failure: failure)
        }
    }
}

extension ReplicatedStorage: BlobPeer {
    public func hasCopy(_ key: String) async throws -> Bool { try await size(ofCopy: key) != nil }

    /// Returns the size in bytes of this server's copy of a blob; `nil` if it has none.
    public func size(ofCopy key: String) async throws -> Int64? {
        let (digest, repository) = try Self.blob(at: key)
        return try await own.size(ofBlob: digest, in: repository)
    }

    public func readCopy(_ key: String, from offset: Int64) async throws -> ByteStream {
        let (digest, repository) = try Self.blob(at: key)
        return try await own.readBlob(digest, in: repository, from: offset)
    }

    public func fetchCopy(_ key: String, size: Int64) async throws {
        let (digest, repository) = try Self.blob(at: key)
        try await own.writeBlob(Descriptor(mediaType: .bytes, digest: digest, size: size), in: repository) { offset in
            try await self.readFromPeer(key, from: offset)
        }
    }

    private static func blob(at key: String) throws -> (Digest, Repository) {
        guard let blob = StorageKey.blob(at: key) else {
            throw StatusError(.badRequest, "key: \"\(key)\" is not blobs/PROJECT/DIGEST")
        }
        return blob
    }
}
