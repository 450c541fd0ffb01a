import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient

/// The other hubs that share the store, which may have system images that this one lacks.
///
/// Like an API server of Kubernetes, each hub renews a Lease of its own in `kube-system`. The holder is the address
/// at which the others reach it. They trust each other's certificates, which come from the same authority, and
/// authenticate with tokens, since all of them have the key that signs these.
struct PeerHubs: Sendable {
    /// The user as which hubs download images from each other. Its name is reserved.
    static let userName = "corbel:hub"

    private static let namespace = "kube-system"
    private static let leasePrefix = "corbel-hub-"
    /// A hub that is down for maintenance may have the only copy of an image, which is not missing then.
    private static let leaseDuration = Duration.seconds(3600)
    private static let renewalInterval = Duration.seconds(60)
    /// The space that copies leave free. Without any, the hub could not write its audit log.
    private static let reserve: Int64 = 1 << 30

    /// The address at which the others reach this hub.
    let address: SocketEndpoint
    let files: any FileStore
    /// Trusts the authority of the hubs.
    let httpClient: any HTTPClient
    /// The key for access tokens.
    let signer: Signer
    /// Acts as the server itself.
    let client: any ResourceClient
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger
    private let turn = AsyncSemaphore(width: 1)

    /// The name depends only on the address, so a restart adds no Lease. Those of former hubs stay, and expire.
    private var leaseName: String {
        Self.leasePrefix + SHA256Digest.hexadecimal(of: Array(address.description.utf8)).prefix(10)
    }

    /// Renews the Lease of this hub until it is cancelled.
    func run() async throws {
        try await runPeriodically(
            to: "tell the other hubs the address of this one", every: Self.renewalInterval, time: time,
            logger: logger, renewLease)
    }

    func renewLease() async throws {
        var lease = Lease(namespace: Self.namespace, name: leaseName)
        lease.holder = address.description
        lease.duration = Self.leaseDuration
        lease.renewTime = time.now
        _ = try await client.apply(Unstructured(lease), by: "corbel", force: true)
    }

    /// Returns the addresses of the other hubs. Those heard from last come first, because one that is down may cost
    /// the time to connect, and hosts do not wait for long.
    private func otherAddresses() async throws -> [String] {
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
        try await request("HEAD", digest)?.answer.contentLength
    }

    /// Copies an image from another hub to `path`, unless none has it.
    ///
    /// One copy is made at a time. A host that gives up waiting for it asks again later. If the copy is interrupted,
    /// the next request continues it.
    func copy(_ digest: String, to path: String) async throws {
        await turn.enter()
        defer { turn.leave() }
        try Task.checkCancellation()
        // The request before this one may have been for the same image.
        if try await files.exists(path) { return }
        let partial = path + ".part"
        let present = try await files.entry(at: partial)?.size ?? 0
        guard let (source, answer) = try await request("GET", digest, from: present) else { return }
        do {
            try await save(answer, to: partial)
            let found = try await FileCopier(files: files).describe(partial, as: "").sha256
            guard "sha256:" + found == digest else {
                try await files.remove(partial)
                // The beginning may be older than this request, and from elsewhere.
                throw failure(
                    "the copy of the image \(digest), completed from the hub at \(source), is damaged and starts "
                        + "anew; if this happens again, replace the image there")
            }
            try await files.rename(partial, to: path)
        } catch let error as EffectError {
            throw failure("cannot copy the image \(digest) from the hub at \(source): \(error)")
        }
        logger.notice("copied the image \(digest) from the hub at \(source)")
    }

    /// Appends the rest of an image to a file.
    private func save(_ answer: HTTPStream, to path: String) async throws {
        // The free space can be read only where a file exists.
        try await files.appendLazily(path, [], mode: 0o600)
        guard try await files.freeBytes(at: path) - (answer.contentLength ?? 0) >= Self.reserve else {
            throw EffectError(.noSpace, "the disk lacks the space for it, and 1 GiB that has to stay free")
        }
        for try await bytes in answer.body { try await files.appendLazily(path, bytes, mode: 0o600) }
        // The stream of a cancelled reader ends early and without an error.
        try Task.checkCancellation()
        try await files.synchronize(path)
    }

    /// Returns the answer of the first hub that has an image; `nil` if none has it.
    ///
    /// - Throws: `serviceUnavailable` if one that may have it does not answer.
    private func request(
        _ method: String, _ digest: String, from offset: Int = 0
    ) async throws -> (source: String, answer: HTTPStream)? {
        let token = try token()
        var problem: String?
        for source in try await otherAddresses() {
            do {
                let url = "https://\(source)\(ImageRegistry.pathPrefix)\(digest)?offset=\(offset)"
                let answer = try await httpClient.open(
                    HTTPRequest(
                        method, url, headers: [.init("Authorization", "Bearer \(token)")], timeout: .seconds(10),
                        idleTimeout: .seconds(60), isBulk: method == "GET"))
                if answer.status == 200 { return (source, answer) }
                if answer.status != 404 { problem = "\(url) answered with status \(answer.status)" }
            } catch let error as StatusError {
                problem = error.message
            }
        }
        guard let problem else { return nil }
        throw failure("another hub may have the image \(digest), but cannot be asked: \(problem)")
    }

    private func token() throws -> String {
        let now = time.now
        let claims = AccessToken.Claims(
            subject: Self.userName, groups: [], issued: now, expires: now + .seconds(60), id: random.uuid())
        return try AccessToken(claims, by: signer).text
    }

    /// Logs a problem, since hosts only report that the hub could not serve the image, and returns it as an error.
    private func failure(_ message: String) -> StatusError {
        logger.warning("\(message)")
        return StatusError(.serviceUnavailable, message, retryAfter: .seconds(10))
    }
}

extension HTTPStream {
    fileprivate var contentLength: Int64? {
        headers.first { $0.name.lowercased() == "content-length" }.flatMap { Int64($0.value) }
    }
}
