import APIServer
import CorbelAPI
import Effects
import HostRegistration
import ResourceClient

/// Serves system images by digest: `GET /images/v1/sha256:<digest>?offset=<bytes>`, authorized by ``ImageAccess``.
/// `HEAD` returns an image's size to any authenticated user, because plans need it.
///
/// A host resumes an interrupted download with `offset`, and verifies the digest itself.
struct ImageRegistry: RequestHandler {
    static let pathPrefix = "/images/v1/"

    private let directory: String
    private let files: any FileReader
    private let bandwidth: ImageBandwidth
    private let client: any ResourceClient
    private let access: ImageAccess
    private let peers: PeerHubs?

    /// - Parameters:
    ///   - directory: The directory of the images, each named by the hexadecimal digits of its digest.
    ///   - client: Looks up a host's cluster and that cluster's revisions.
    ///   - authorizer: Authorizes users other than hosts.
    ///   - peers: The hubs that may have images that are missing here; `nil` if there are none.
    init(
        directory: String, files: any FileReader, bandwidth: ImageBandwidth, client: any ResourceClient,
        authorizer: any Authorizer, peers: PeerHubs? = nil
    ) {
        self.directory = directory
        self.files = files
        self.bandwidth = bandwidth
        self.client = client
        access = ImageAccess(client: client, authorizer: authorizer)
        self.peers = peers
    }

    /// Returns the size of an image at this hub or at a peer; `nil` if it does not exist.
    func byteCount(of digest: String) async throws -> Int64? {
        guard let path = path(of: digest) else { return nil }
        if let count = try await byteCount(at: path) { return count }
        return try await peers?.byteCount(of: digest)
    }

    private func byteCount(at path: String) async throws -> Int64? {
        try await files.entry(at: path).map { Int64($0.size) }
    }

    private func path(of digest: String) -> String? {
        digest.wholeMatch(of: /sha256:([0-9a-f]{64})/).map { "\(directory)/\($0.1)" }
    }

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            return try await image(request)
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "the image cannot be read: \(error)"))
        }
    }

    private func image(_ request: APIRequest) async throws -> APIResponse {
        guard !request.user.isAnonymous else {
            throw StatusError(.unauthorized, "images are not served to anonymous users")
        }
        let digest = String(request.path.dropFirst(Self.pathPrefix.count))
        guard ["GET", "HEAD"].contains(request.method), let path = path(of: digest) else {
            throw StatusError(
                .badRequest, "\"\(digest.prefix(80))\" is not a digest: expected sha256: and 64 hexadecimal digits")
        }
        let isPeer = request.user.name == PeerHubs.userName
        if request.method == "GET", !isPeer { try await access.authorize(request, for: digest) }
        guard let count = try await byteCount(of: digest, at: path, for: request) else {
            throw StatusError(.notFound, "there is no image \(digest); put it into \(directory)")
        }
        let text = request.query.first { $0.name == "offset" }?.value ?? "0"
        guard let requestedOffset = Int64(text), requestedOffset >= 0 else {
            throw StatusError(.badRequest, "query parameter offset: \"\(text)\" is not a number of 0 or more")
        }
        // An offset past the end means that the client's partial copy is corrupt. An error would make it retry forever;
        // an empty response makes it check the digest and start over.
        let start = min(requestedOffset, count)
        // Copies between hubs are not rate-limited.
        let site = try await isPeer ? nil : site(of: request.user)
        return .content(
            .init(contentType: "application/octet-stream", length: count - start) { [files, bandwidth] offset in
                let chunk = try await files.read(path, at: start + offset, count: bandwidth.chunkSize)
                if let site { try await bandwidth.wait(toSend: chunk.count, to: site) }
                return chunk
            })
    }

    /// Returns the size of a requested image; `nil` if it does not exist. Before a download, copies the image from a
    /// peer if necessary.
    private func byteCount(of digest: String, at path: String, for request: APIRequest) async throws -> Int64? {
        // A peer queries every hub itself, so its requests are not forwarded.
        if request.user.name == PeerHubs.userName { return try await byteCount(at: path) }
        if request.method == "HEAD" { return try await byteCount(of: digest) }
        if try await !files.exists(path) { try await peers?.copy(digest, to: path) }
        return try await byteCount(at: path)
    }

    /// Returns the key of the per-site rate limit: a host's cluster, or the name of any other user.
    private func site(of user: UserInfo) async throws -> String {
        guard let identity = HostIdentity(user),
            let host = try await client.find(EdgeHost.self, namespace: identity.namespace, name: identity.name),
            let cluster = host.consumerCluster
        else { return user.name }
        return "\(identity.namespace)/\(cluster)"
    }
}
