import CorbelAPI
import Digests
import Effects
import Logging
import PKI
import ResourceClient

/// The other hubs that share the store, which may have system images that this one lacks.
///
/// Like kube-apiserver, each hub renews its own Lease in `kube-system`; the holder identity is the hub's address. Peers
/// verify each other with the shared CA, and authenticate with tokens signed by the shared token key.
struct PeerHubs: Sendable {
    /// The reserved user as which hubs download images from each other.
    static let userName = "corbel:hub"

    private static let namespace = "kube-system"
    private static let leasePrefix = "corbel-hub-"
    /// Long enough that an image is not reported missing while its only hub is down for maintenance.
    private static let leaseDuration = Duration.seconds(3600)
    private static let renewalInterval = Duration.seconds(60)
    /// The bytes that a copy must leave free, so that the hub can still write its audit log.
    private static let reservedBytes: Int64 = 1 << 30

    /// The address at which the others reach this hub.
    let address: SocketEndpoint
    let files: any FileStore
    /// Trusts the CA of the hubs.
    let httpClient: any HTTPClient
    /// The key for access tokens.
    let signer: Signer
    let client: any ResourceClient
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger
    private let copyLock = AsyncSemaphore(width: 1)

    /// Depends only on the address, so that a restart reuses the Lease. Leases of former hubs expire but are not
    /// deleted.
    private var leaseName: String {
        Self.leasePrefix + SHA256Digest.hexadecimal(of: Array(address.description.utf8)).prefix(10)
    }

    /// Renews the Lease of this hub until it is cancelled.
    func run() async throws {
        try await runPeriodically(
            to: "renew the peer lease", every: Self.renewalInterval, time: time,
            logger: logger, renewLease)
    }

    func renewLease() async throws {
        var lease = Lease(namespace: Self.namespace, name: leaseName)
        lease.holder = address.description
        lease.duration = Self.leaseDuration
        lease.renewTime = time.now
        _ = try await client.apply(Unstructured(lease), by: "corbel", force: true)
    }

    /// Returns the addresses of the peers, most recently renewed first: a peer that is down costs a connect timeout,
    /// and hosts do not wait long.
    private func peerAddresses() async throws -> [String] {
        let now = time.now
        var others: [(renewed: Timestamp, address: String)] = []
        for lease in try await client.list(Lease.self, namespace: Self.namespace)
        where lease.name.hasPrefix(Self.leasePrefix) && lease.name != leaseName {
            guard let renewed = lease.renewTime, now - renewed < lease.duration else { continue }
            others.append((renewed, lease.holder))
        }
        return others.sorted { $0.renewed > $1.renewed }.map { $0.address }
    }
}

// Images.
extension PeerHubs {
    /// Returns the number of bytes in an image that another hub has; `nil` if none has it.
    func byteCount(of digest: String) async throws -> Int64? {
        try await request("HEAD", digest)?.response.contentLength
    }

    /// Copies an image from another hub to `path`, unless none has it.
    ///
    /// Copies run one at a time. A host whose request times out retries later, and an interrupted copy is resumed then.
    func copy(_ digest: String, to path: String) async throws {
        await copyLock.enter()
        defer { copyLock.leave() }
        try Task.checkCancellation()
        // The previous copy may have been of the same image.
        if try await files.exists(path) { return }
        let partial = path + ".part"
        let offset = try await files.entry(at: partial)?.size ?? 0
        guard let (source, response) = try await request("GET", digest, from: offset) else { return }
        do {
            try await save(response, to: partial)
            let found = try await FileCopier(files: files).describe(partial, as: "").sha256
            guard "sha256:" + found == digest else {
                try await files.remove(partial)
                // The corrupt part may come from an earlier attempt with another peer.
                throw failure(
                    "the copy of image \(digest) from the hub at \(source) is corrupt and was discarded; if this "
                        + "happens again, replace the image there")
            }
            try await files.rename(partial, to: path)
        } catch let error as EffectError {
            throw failure("cannot copy the image \(digest) from the hub at \(source): \(error)")
        }
        logger.notice("copied an image from another hub", metadata: ["image": "\(digest)", "peer": "\(source)"])
    }

    /// Appends the rest of an image to a file.
    private func save(_ response: HTTPStream, to path: String) async throws {
        // The free space can be read only where a file exists.
        try await files.appendLazily(path, [], mode: 0o600)
        guard try await files.freeBytes(at: path) - (response.contentLength ?? 0) >= Self.reservedBytes else {
            throw EffectError(.noSpace, "not enough disk space: 1 GiB must remain free")
        }
        for try await bytes in response.body { try await files.appendLazily(path, bytes, mode: 0o600) }
        // The stream of a cancelled reader ends early and without an error.
        try Task.checkCancellation()
        try await files.synchronize(path)
    }

    /// Returns the response of the first peer that has the image; `nil` if none has it.
    ///
    /// - Throws: `serviceUnavailable` if no peer returned the image, and at least one was unreachable or failed.
    private func request(
        _ method: String, _ digest: String, from offset: Int = 0
    ) async throws -> (source: String, response: HTTPStream)? {
        let token = try token()
        var problem: String?
        for source in try await peerAddresses() {
            do {
                let url = "https://\(source)\(ImageRegistry.pathPrefix)\(digest)?offset=\(offset)"
                let response = try await httpClient.open(
                    HTTPRequest(
                        method, url, headers: [.init("Authorization", "Bearer \(token)")], timeout: .seconds(10),
                        idleTimeout: .seconds(60), isBulk: method == "GET"))
                if response.status == 200 { return (source, response) }
                if response.status != 404 { problem = "\(url) returned status \(response.status)" }
            } catch let error as StatusError {
                problem = error.message
            }
        }
        guard let problem else { return nil }
        throw failure("another hub may have the image \(digest), but is unavailable: \(problem)")
    }

    private func token() throws -> String {
        let now = time.now
        let claims = AccessToken.Claims(
            subject: Self.userName, groups: [], issued: now, expires: now + .seconds(60), id: random.uuid())
        return try AccessToken(claims, by: signer).text
    }

    /// Logs a failure and returns it as an error. Hosts only report that the hub could not serve the image.
    private func failure(_ message: String) -> StatusError {
        logger.warning("cannot get an image from another hub", metadata: ["error": "\(message)"])
        return StatusError(.serviceUnavailable, message, retryAfter: .seconds(10))
    }
}

extension HTTPStream {
    fileprivate var contentLength: Int64? {
        headers.first { $0.name.lowercased() == "content-length" }.flatMap { Int64($0.value) }
    }
}
