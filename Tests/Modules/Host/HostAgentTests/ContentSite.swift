import APIServer
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HTTPServer
import Logging
import Networking
import OCI
import PKI
import Registry
import Synchronization
import TestSupport

@testable import ContentDistribution

/// A hub's registry that records the blobs that it sends, and that can fail.
final class RecordingHub: ContentSource {
    static let content = Repository.content(of: "default")

    let registry: Registry
    /// Each request for a blob's bytes.
    let reads = Mutex<[(digest: Digest, offset: Int64)]>([])
    /// Those of the requests that were for a range.
    let ranges = Mutex<[Range<Int64>]>([])
    /// The offset at which a range that contains it ends, without an error.
    let endsAt = Mutex<Int64?>(nil)
    let isDown = Mutex(false)
    /// The number of bytes after which the next response breaks off.
    let breaksAfter = Mutex<Int?>(nil)

    init(directory: String) { registry = Registry(in: directory) }

    var sent: [Digest] { reads.withLock { $0.map(\.digest).sorted() } }

    func add(_ text: String) async throws -> Descriptor {
        try await registry.writeBlob(Array(text.utf8), as: .bytes, in: Self.content)
    }

    /// Adds an index with an image for each of two architectures and one for no host. Returns the blobs for hosts.
    @discardableResult
    func addImage(_ name: String, version: String) async throws -> [Digest] {
        guard let image = ImageReference(name), let repository = image.mirror(in: "default") else { return [] }
        var (entries, own): ([JSONValue], [Digest]) = ([], [])
        for architecture in ["amd64", "arm64", "s390x"] {
            let layer = try await add(architecture == "s390x" ? "other \(version)" : "program \(version)")
            let manifest = try ImageManifest(
                artifactType: .bytes, configuration: try await add("{}"), layers: [try await add("base"), layer])
            try await registry.writeManifest(manifest, tag: nil, in: repository)
            var entry = manifest.descriptor
            entry.platform = ["os": "linux", "architecture": .string(architecture)]
            entries.append(entry.json)
            if own.isEmpty { own = manifest.blobs.map(\.digest) }
        }
        let index: JSONValue = ["schemaVersion": 2, "manifests": .array(entries)]
        try await registry.writeManifest(ImageManifest(bytes: index.encoded), tag: image.tag, in: repository)
        return own
    }

    private var reachable: Registry {
        get throws {
            if isDown.withLock({ $0 }) { throw StatusError(.serviceUnavailable, "the hub is down") }
            return registry
        }
    }

    func size(ofBlob digest: Digest, in repository: Repository) async throws -> Int64? {
        try await reachable.size(ofBlob: digest, in: repository)
    }

    func manifest(_ reference: ManifestReference, in repository: Repository) async throws -> ImageManifest? {
        try await reachable.manifest(reference, in: repository)
    }

    func tags(in repository: Repository) async throws -> [String] { [] }

    func readBlob(_ digest: Digest, in repository: Repository, range: Range<Int64>) async throws -> ByteStream {
        ranges.withLock { $0.append(range) }
        let end = endsAt.withLock { $0 }.flatMap { range.contains($0) ? $0 : nil } ?? range.upperBound
        return try await readBlob(digest, in: repository, from: range.lowerBound)
            .limited(to: Int(end - range.lowerBound))
    }

    func readBlob(_ digest: Digest, in repository: Repository, from offset: Int64) async throws -> ByteStream {
        let chunks = try await reachable.readBlob(digest, in: repository, from: offset)
        reads.withLock { $0.append((digest, offset)) }
        guard let count = breaksAfter.withLock({ $0.take() }) else { return chunks }
        let first = Array(try await chunks.nextChunk()?.prefix(count) ?? [])
        return ByteStream { continuation in
            continuation.yield(first)
            continuation.finish(throwing: StatusError(.serviceUnavailable, "the connection was closed"))
        }
    }
}

/// The caches of two control-plane hosts and a worker, in real directories and connected by mutual TLS.
final class ContentSite: Sendable {
    static let controlPlane = ["a", "b"]

    let hub: RecordingHub
    let directory: String
    let content = Mutex(SiteContent(roles: ["a": .controlPlane, "b": .controlPlane, "w": .worker]))
    let room = Mutex(Int64.max)
    /// The bytes of blobs that hosts have sent to each other.
    let servedBytes = Mutex(Int64(0))
    /// The time of the caches.
    let time = ManualClock()
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    private let caches = Mutex<[String: ContentCache]>([:])
    private let ports: [Int]
    private let slots: any SlotStore
    private let ca: CertificateAuthority
    private let clients = HTTPClientCache()

    private init(directory: String, ports: [Int], slots: any SlotStore) throws {
        self.directory = directory
        self.ports = ports
        self.slots = slots
        hub = RecordingHub(directory: directory + "/hub")
        ca = try .selfSigned(commonName: "site", now: SystemClock().now, random: SystemRandom())
    }

    /// - Parameter serving: The control-plane hosts that accept connections.
    static func with(
        serving: [String] = controlPlane, slots: any SlotStore = NoSlots(), _ body: (ContentSite) async throws -> Void
    ) async throws {
        try await ScratchDirectory.with { directory in
            try await LoopbackPorts.with(controlPlane.count) { ports in
                let site = try ContentSite(directory: directory, ports: ports, slots: slots)
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for host in controlPlane + ["w"] {
                        let cache = try site.makeCache(host)
                        group.addTask { await cache.run() }
                    }
                    for (host, port) in zip(controlPlane, ports) where serving.contains(host) {
                        let isListening = Signal()
                        let server = try site.server(of: host, port: port, isListening)
                        group.addTask { try await server.run() }
                        await isListening.wait()
                    }
                    defer { group.cancelAll() }
                    try await body(site)
                }
            }
        }
    }

    /// The trusted keys of all hosts.
    var keyDirectory: String { directory + "/trusted-keys" }

    subscript(host: String) -> ContentCache {
        guard let cache = caches.withLock({ $0[host] }) else { preconditionFailure("there is no host \(host)") }
        return cache
    }

    /// Returns a client of a control-plane host.
    ///
    /// - Parameter name: The common name of the client's certificate; `nil` for none.
    func peer(_ index: Int, as name: String?, isAhead: Bool = true) throws -> ContentSources.Peer {
        var identity = ClientIdentity(caBundle: ca.certificate.bytes)
        if let name { (identity.certificate, identity.privateKey) = try issue(.client(name)) }
        identity.retriesConnections = false
        return ContentSources.Peer(
            url: "https://127.0.0.1:\(ports[index])", http: try clients.httpClient(for: identity), isAhead: isAhead)
    }

    private func issue(_ profile: CertificateProfile) throws -> ([UInt8], [UInt8]) {
        let issued = try ca.issue(profile, now: SystemClock().now, validity: .seconds(3600), random: SystemRandom())
        return (issued.certificate.bytes, try issued.privateKey.pem.bytes)
    }

    private func makeCache(_ host: String) throws -> ContentCache {
        let name = EdgeHost.userName(namespace: "default", name: host)
        let peers = try Self.controlPlane.enumerated().filter { $0.element != host }.map {
            try peer($0.offset, as: name, isAhead: $0.element < host)
        }
        let sources = ContentSources(peers: peers, hub: hub, project: "default", time: time)
        var fetcher = ContentFetcher(
            registry: Registry(in: "\(directory)/\(host)"),
            images: HostImages(keyDirectory: keyDirectory, files: LinuxFiles(), slots: slots, logger: logger),
            sources: { sources }, room: { self.room.withLock { $0 } })
        fetcher.patchThreshold = 200_000
        let cache = ContentCache(fetcher, time: time, logger: logger)
        caches.withLock { $0[host] = cache }
        return cache
    }

    private func server(of host: String, port: Int, _ isListening: Signal) throws -> HTTPServer {
        let (certificate, key) = try issue(.server(host, dnsNames: [], addresses: ["127.0.0.1"]))
        let audience = ContentHandler.Audience.peers { host, item, isCached in
            self.content.withLock { $0.allows(host, toRead: item, isCached: isCached) }
        }
        return try HTTPServer(
            HTTPServer.Configuration(
                host: "127.0.0.1", port: port, certificate: certificate, privateKey: key,
                clientCAs: [ca.certificate.bytes]),
            handler: CountingHandler(
                base: ContentHandler(cache: self[host], audience: audience, time: time), site: self),
            authenticator: PeerAuthenticator(namespace: "default"), logger: logger
        ) { _ in isListening.send() }
    }

    /// Sends a request as the containerd of a host does, and returns the status of the response.
    func pull(_ path: String, from registry: String?, on host: String, method: String = "GET") async -> Int {
        let query: [(name: String, value: String)] = registry.map { [("ns", $0)] } ?? []
        let request = APIRequest(method: method, path: "/v2/\(path)", query: query, user: .anonymous)
        return switch await ContentHandler(cache: self[host], audience: .containerRuntime, time: time).handle(request) {
        case .document(let document): document.status
        case .content(let content): content.status
        case .stream: 0
        }
    }
}

private struct CountingHandler: RequestHandler {
    let base: ContentHandler
    let site: ContentSite

    func handle(_ request: APIRequest) async -> APIResponse {
        let response = await base.handle(request)
        if request.method == "GET", case .content(let content) = response {
            site.servedBytes.withLock { $0 += content.length }
        }
        return response
    }
}

extension Registry {
    fileprivate init(in directory: String) {
        self.init(directory: directory, files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
    }
}
