public import ContentStore
public import CorbelAPI
public import Effects
public import Storage
import Synchronization

/// Storage in which each tenant may keep only so many bytes, and run only so many uploads at once.
///
/// A tenant's size is measured every few seconds and counted in between. Hubs that share a bucket can therefore exceed
/// a quota by what they receive in that time.
public final class QuotaStorage: ObjectStorage {
    private struct Account {
        var bytes: Int64 = 0
        /// The uptime until which `bytes` counts as current.
        var expiry = Duration.zero
        var uploads = 0
    }

    /// What even an empty file takes of a disk, in bytes.
    private static let blockSize: Int64 = 4096

    private let base: any ObjectStorage
    private let time: any TimeSource
    private let tenant: @Sendable (TenantName) async throws -> Tenant?
    private let projects: @Sendable () async throws -> [String]
    private let accounts = Mutex<[TenantName: Account]>([:])

    /// - Parameters:
    ///   - registry: The registry whose storage is limited.
    ///   - tenant: Returns the object with a tenant's limits.
    ///   - projects: Returns the projects of all tenants.
    public init(
        of registry: Registry, time: any TimeSource, tenant: @escaping @Sendable (TenantName) async throws -> Tenant?,
        projects: @escaping @Sendable () async throws -> [String]
    ) {
        base = registry.storage
        self.time = time
        self.tenant = tenant
        self.projects = projects
    }

    /// Returns the bytes of a tenant's blobs, unfinished uploads, manifests and tags.
    public func size(of tenant: TenantName) async throws -> Int64 {
        var size: Int64 = 0
        for project in try await projects() where TenantName(ofProject: project) == tenant {
            for area in [StorageKey.blobs, StorageKey.repositories] {
                for file in try await base.files(below: "\(area)/\(project)") { size += max(file.size, Self.blockSize) }
            }
        }
        return size
    }

    /// Returns the number of a tenant's uploads that this process is receiving.
    public func uploadCount(of tenant: TenantName) -> Int { account(of: tenant) { $0.uploads } }

    public func write(_ key: String, _ bytes: [UInt8]) async throws {
        // An empty file marks a blob as used, and so keeps it from being collected.
        if !bytes.isEmpty { try charge(max(Int64(bytes.count), Self.blockSize), to: try await measuredOwner(of: key)) }
        try await base.write(key, bytes)
    }

    public func append(_ chunks: ByteStream, toUpload key: String) async throws {
        let owner = try await measuredOwner(of: key)
        let limit = owner.uploadLimit ?? Tenant.defaultUploadLimit
        defer { account(of: owner.tenantName) { $0.uploads -= 1 } }
        try account(of: owner.tenantName) { account in
            account.uploads += 1
            guard account.uploads > limit else { return }
            throw StatusError(
                .tooManyRequests, "the tenant \(owner.name) may run \(limit) uploads at once", retryAfter: .seconds(5))
        }
        try charge(Self.blockSize, to: owner)
        let counted = ByteStream(unfolding: {
            let chunk = try await chunks.nextChunk()
            if let chunk { try self.charge(Int64(chunk.count), to: owner) }
            return chunk
        })
        try await base.append(counted, toUpload: key)
    }

    public func remove(_ key: String) async throws {
        try await base.remove(key)
        account(of: Self.owner(of: key)) { $0.expiry = .zero }
    }

    public func removeUpload(_ key: String) async throws {
        try await base.removeUpload(key)
        account(of: Self.owner(of: key)) { $0.expiry = .zero }
    }

    private static func owner(of key: String) -> TenantName { TenantName(ofProject: StorageKey.project(of: key)) }

    private func account<Value: Sendable>(
        of tenant: TenantName, _ body: (inout Account) throws -> Value
    ) rethrows -> Value {
        try accounts.withLock { try body(&$0[tenant, default: Account()]) }
    }

    /// Returns the tenant of a file, after measuring its size if that is needed.
    private func measuredOwner(of key: String) async throws -> Tenant {
        let name = Self.owner(of: key)
        let owner = try await tenant(name) ?? Tenant(name: name.rawValue)
        guard owner.storageLimit != nil, account(of: name, { $0.expiry }) <= time.uptime else { return owner }
        let start = time.uptime
        let size = try await size(of: name)
        let now = time.uptime
        account(of: name) { account in
            account.bytes = size
            // A large fleet has a hundred thousand files.
            account.expiry = now + max(.seconds(10), (now - start) * 20)
        }
        return owner
    }

    private func charge(_ bytes: Int64, to owner: Tenant) throws {
        guard let limit = owner.storageLimit else { return }
        try account(of: owner.tenantName) { account in
            guard account.bytes + bytes <= Int64(limit) << 30 else {
                throw StatusError(
                    .requestEntityTooLarge,
                    "the tenant \(owner.name) has reached its limit of storage (\(limit) GiB); delete content and run "
                        + "`corbel registry gc`, or ask a system administrator to raise the limit")
            }
            account.bytes += bytes
        }
    }

    // MARK: Unchanged operations

    public var isShared: Bool { base.isShared }

    public func file(_ key: String) async throws -> StoredFile? { try await base.file(key) }

    public func files(below directory: String) async throws -> [StoredFile] { try await base.files(below: directory) }

    public func read(_ key: String, from offset: Int64) async throws -> ByteStream {
        try await base.read(key, from: offset)
    }

    public func size(ofUpload key: String) async throws -> Int64? { try await base.size(ofUpload: key) }

    public func readUpload(_ key: String, from offset: Int64) async throws -> ByteStream {
        try await base.readUpload(key, from: offset)
    }

    public func commitUpload(_ key: String, as target: String) async throws {
        try await base.commitUpload(key, as: target)
    }
}
