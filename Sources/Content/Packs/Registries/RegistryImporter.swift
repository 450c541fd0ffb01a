public import ContentStore
public import CorbelAPI
public import Effects
import Networking
public import OCI
public import RegistryClient
public import Workers

/// Brings packs and catalogues from Helm repositories and OCI registries into the hub's registry.
public struct RegistryImporter: PackImporter {
    private static let timeout = Duration.seconds(180), imageTimeout = Duration.seconds(1500)
    private static let imageSizeLimit: Int64 = 16 << 30

    private let store: any ContentStore
    private let workers: Workers
    private let time: any TimeSource
    private let httpClient: @Sendable (ClientIdentity) throws -> any HTTPClient
    /// Indexes and charts are held in memory, so only a few are read at a time.
    private let transfers = FairSemaphore(width: 6, clientWidth: 2, capacity: .max)
    /// Images take minutes, which must not delay packs.
    private let imageTransfers = FairSemaphore(width: 4, clientWidth: 1, capacity: .max)

    public init(store: any ContentStore, workers: Workers, policy: DestinationPolicy, time: any TimeSource) {
        self.init(store: store, workers: workers, time: time) {
            RemoteHTTPClient($0, policy: policy)
        }
    }

    /// - Parameter httpClient: Returns a client with the CAs and the proxy of a registry.
    public init(
        store: any ContentStore, workers: Workers, time: any TimeSource,
        httpClient: @escaping @Sendable (ClientIdentity) throws -> any HTTPClient
    ) {
        self.store = store
        self.workers = workers
        self.time = time
        self.httpClient = httpClient
    }

    public func pack(_ reference: PackReference, from registry: PackRegistry, credentials: Secret?) async throws -> Pack
    {
        try await reading(registry, credentials) { external in
            let known = try? await PackCatalog(of: registry, in: store)
            var draft = try await external.draft(of: reference, known: known)
            draft.override(name: reference.name, version: reference.version, layer: nil)
            try await draft.storeBlobs(in: store, project: registry.namespace)
            var pack = draft.pack
            pack.namespace = registry.namespace
            // Other registries may have the same version of a pack with that name.
            pack.name = "\(registry.name).\(pack.name)"
            pack.registry = registry.name
            return pack
        }
    }

    public func importSystemImage(
        _ image: ImageReference, into project: String, credentials: RegistryCredentials?, caBundle: String
    ) async throws {
        let client = RegistryClient(
            url: RegistryClient.url(ofRegistry: image.registry),
            http: try httpClient(ClientIdentity(caBundle: Array(caBundle.utf8))), credentials: credentials)
        let tenant = TenantName(ofProject: project).rawValue
        _ = await imageTransfers.enter(tenant)
        defer { imageTransfers.leave(tenant) }
        try await withDeadline(Self.imageTimeout, reading: image.registry) {
            guard let mirror = image.mirror(in: project),
                let manifest = try await client.manifest(image.manifest, in: image.repository)
            else { throw StatusError(.notFound, "\(image.registry) does not have it") }
            guard manifest.descriptor.artifactType == .systemImage, manifest.manifests.isEmpty else {
                throw StatusError(.invalid, "it is not an OS image: make one of it with `corbel image build`")
            }
            guard manifest.blobs.count <= 2, manifest.blobs.allSatisfy({ $0.size <= Self.imageSizeLimit }) else {
                throw StatusError(.invalid, "it is not a single file of at most \(Self.imageSizeLimit >> 30) GiB")
            }
            try await store.copy(manifest, from: client, in: image.repository, to: mirror, tag: image.tag)
        }
    }

    /// Stores the current catalogue of a registry, and returns the registry with that catalogue in its status.
    ///
    /// - Throws: As ``pack(_:from:credentials:)`` does.
    public func sync(_ registry: PackRegistry, credentials: Secret?) async throws -> PackRegistry {
        try await reading(registry, credentials) { external in
            let catalog = try await external.catalog()
            let blob = try await store.writeBlob(catalog.encoded, as: .bytes, in: .content(of: registry.namespace))
            var synced = registry
            synced.catalog = BlobReference(digest: blob.digest.description, size: Int(blob.size))
            synced.packCount = Set(catalog.entries.map(\.name)).count
            synced.versionCount = catalog.entries.count
            synced.lastSyncTime = time.now
            return synced
        }
    }

    private func reading<Value: Sendable>(
        _ registry: PackRegistry, _ secret: Secret?,
        _ body: @escaping @Sendable (ExternalRegistry) async throws -> Value
    ) async throws -> Value {
        let external = ExternalRegistry(
            registry, credentials: try Self.credentials(of: registry, in: secret),
            http: try httpClient(try Self.identity(of: registry)), workers: workers.serving(registry.namespace))
        let tenant = TenantName(ofProject: registry.namespace).rawValue
        _ = await transfers.enter(tenant)
        defer { transfers.leave(tenant) }
        return try await withDeadline(Self.timeout, reading: registry.url) { try await body(external) }
    }

    private func withDeadline<Value: Sendable>(
        _ timeout: Duration, reading source: String, _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let deadline: @Sendable () async throws -> Value = {
            try await time.sleep(for: timeout)
            throw StatusError(.timeout, "reading \(source) took more than \(timeout.goNotation)")
        }
        do {
            return try await firstResult(of: [body, deadline])
        } catch let error as EffectError {
            throw StatusError(.internalError, error.message)
        }
    }

    private static func identity(of registry: PackRegistry) throws -> ClientIdentity {
        let proxy = registry.proxy.flatMap { SocketEndpoint(proxy: $0) }
        if let url = registry.proxy, proxy == nil {
            throw StatusError(.invalid, "spec.proxy: \(url) must be http://HOST:PORT")
        }
        return ClientIdentity(caBundle: Array((registry.caBundle ?? "").utf8), proxy: proxy)
    }

    private static func credentials(of registry: PackRegistry, in secret: Secret?) throws -> RegistryCredentials? {
        guard let name = registry.secretName else { return nil }
        let entries = ["username", "password"].compactMap { secret?.encodedData[$0].flatMap(Base64.decode) }
            .map { String(repairing: $0) }
        guard entries.count == 2 else {
            throw StatusError(.invalid, "spec.secretName: create the Secret \(name) with a username and a password")
        }
        return RegistryCredentials(username: entries[0], password: entries[1])
    }
}
