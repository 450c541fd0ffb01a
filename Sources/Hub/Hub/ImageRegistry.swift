import APIServer
import CorbelAPI
import Effects
import HostRegistration
import ResourceClient

/// Serves images of the operating system by their digest: `GET /images/v1/sha256:<digest>?offset=<bytes>`, to those
/// who have ``ImageAccess``. `HEAD` returns the length of an image to every user, since plans depend on it.
///
/// A host whose download was interrupted requests the rest. The host also verifies the digest of what it
/// has downloaded.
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
    ///   - client: Reads which site a host belongs to, and which images that site needs.
    ///   - authorizer: Decides about paths.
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

    /// Returns the number of bytes in an image, wherever it is; `nil` if it does not exist.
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
            throw StatusError(.badRequest, "\"\(digest.prefix(80))\" is no digest: sha256: and 64 hexadecimal digits")
        }
        let isPeer = request.user.name == PeerHubs.userName
        if request.method == "GET", !isPeer { try await access.authorize(request, for: digest) }
        guard let count = try await byteCount(of: digest, at: path, for: request) else {
            throw StatusError(.notFound, "there is no image \(digest); put it into \(directory)")
        }
        let text = request.query.first { $0.name == "offset" }?.value ?? "0"
        guard let present = Int64(text), present >= 0 else {
            throw StatusError(.badRequest, "query parameter offset: \"\(text)\" is not a number of 0 or more")
        }
        // A client with more bytes than the image has must have begun with a damaged copy. After an error, it would
        // send the same request forever. With nothing to add, it checks the digest and starts anew.
        let start = min(present, count)
        // The limits are for the lines of the sites.
        let site = try await isPeer ? nil : site(of: request.user)
        return .content(
            .init(contentType: "application/octet-stream", length: count - start) { [files, bandwidth] offset in
                let piece = try await files.read(path, at: start + offset, count: bandwidth.pieceLength)
                if let site { try await bandwidth.wait(toSend: piece.count, to: site) }
                return piece
            })
    }

    /// Returns the number of bytes in a requested image; `nil` if it does not exist. A download needs the image here,
    /// so it is copied first if only another hub has it.
    private func byteCount(of digest: String, at path: String, for request: APIRequest) async throws -> Int64? {
        // A hub asks each of the others, and they do not ask again.
        if request.user.name == PeerHubs.userName { return try await byteCount(at: path) }
        if request.method == "HEAD" { return try await byteCount(of: digest) }
        if try await !files.exists(path) { try await peers?.copy(digest, to: path) }
        return try await byteCount(at: path)
    }

    /// Returns the cluster of a host, whose hosts share a line. Any other user counts as a site of its own.
    private func site(of user: UserInfo) async throws -> String {
        guard let identity = HostIdentity(user),
            let host = try await client.find(EdgeHost.self, namespace: identity.namespace, name: identity.name),
            let cluster = host.consumerCluster
        else { return user.name }
        return "\(identity.namespace)/\(cluster)"
    }
}
