import APICore
public import ContentStore
public import Effects
public import OCI

/// A client of a registry that implements the OCI distribution specification, such as the hub's.
public struct RegistryClient: ContentStore {
    private static let pageLimit = 1_000
    private static let referrerLimit = 10_000
    private static let tagLimit = 100_000
    /// How registries without the referrers API respond to it. The specification allows only 404.
    private static let withoutReferrers: Set = [400, 401, 403, 404, 405, 406, 501]

    let session: RegistrySession
    let time: (any TimeSource)?

    /// - Parameters:
    ///   - url: The registry without a path, such as `https://hub:7443`. `http://` is refused except on loopback.
    ///   - credentials: Sent only if the registry demands them, and only to it or to the token service that it names.
    ///   - reachesOtherHosts: Whether to follow the registry to other hosts. Pass `false` if `http` adds credentials to
    ///     every request.
    ///   - time: For the pauses between the attempts of an upload. Without it, there is only one attempt.
    public init(
        url: String, http: any HTTPClient, credentials: RegistryCredentials? = nil, reachesOtherHosts: Bool = true,
        time: (any TimeSource)? = nil
    ) {
        self.time = time
        session = RegistrySession(
            url: url.hasSuffix("/") ? String(url.dropLast()) : url, http: http, credentials: credentials,
            reachesOtherHosts: reachesOtherHosts)
    }

    /// Returns the URL of the registry in an image's name, such as `quay.io`. As for container runtimes, a registry on
    /// loopback has no TLS.
    public static func url(ofRegistry host: String) -> String {
        if host == "docker.io" { return "https://registry-1.docker.io" }
        return ServerURL("http://\(host)")?.isLoopback == true ? "http://\(host)" : "https://\(host)"
    }

    public func size(ofBlob digest: Digest, in repository: Repository) async throws -> Int64? {
        let request = HTTPRequest("HEAD", url(repository, "blobs/\(digest)"))
        let response = try await session.open(request, in: repository, tolerating: [404])
        guard response.isSuccess else { return nil }
        guard let size = response.headers("Content-Length").first.flatMap({ Int64($0) }) else {
            throw StatusError(.internalError, "\(session.url) does not state the size of the blob \(digest)")
        }
        return size
    }

    public func readBlob(_ digest: Digest, in repository: Repository, from offset: Int64) async throws -> ByteStream {
        try await read(digest, in: repository, from: offset, range: offset > 0 ? "bytes=\(offset)-" : nil)
    }

    public func readBlob(_ digest: Digest, in repository: Repository, range: Range<Int64>) async throws -> ByteStream {
        let header = "bytes=\(range.lowerBound)-\(range.upperBound - 1)"
        return try await read(digest, in: repository, from: range.lowerBound, range: header).limited(to: range.count)
    }

    private func read(
        _ digest: Digest, in repository: Repository, from offset: Int64, range: String?
    ) async throws -> ByteStream {
        let headers = range.map { [HTTPRequest.Header("Range", $0)] } ?? []
        let request = HTTPRequest("GET", url(repository, "blobs/\(digest)"), headers: headers, isBulk: true)
        let response = try await session.open(request, in: repository, tolerating: range == nil ? [] : [416])
        if response.status == 416 { return ByteStream(unfolding: { nil }) }
        guard offset > 0, response.status != 206 else { return response.stream.body }
        // A registry may ignore the range.
        return response.stream.body.counting(from: 0) { chunk, end in Array(chunk.suffix(Int(max(0, end - offset)))) }
    }

    public func manifest(_ reference: ManifestReference, in repository: Repository) async throws -> ImageManifest? {
        let accept = HTTPRequest.Header("Accept", MediaType.manifests.map(\.description).joined(separator: ", "))
        let request = HTTPRequest("GET", url(repository, "manifests/\(reference)"), headers: [accept])
        let response = try await session.open(request, in: repository, tolerating: [404])
        guard response.isSuccess else { return nil }
        let manifest = try ImageManifest(bytes: try await response.bytes(limit: ImageManifest.sizeLimit))
        if case .digest(let digest) = reference, digest != manifest.digest {
            throw StatusError(.internalError, "\(session.url) sent the manifest \(manifest.digest) for \(digest)")
        }
        return manifest
    }

    public func tags(in repository: Repository) async throws -> [String] {
        var (tags, page) = (Set<String>(), url(repository, "tags/list"))
        for _ in 0..<Self.pageLimit {
            let response = try await session.open(HTTPRequest("GET", page), in: repository, tolerating: [404])
            guard response.isSuccess else { return tags.sorted() }
            guard let json = try? JSONValue(parsing: try await response.bytes(limit: 16 << 20)) else {
                throw StatusError(.internalError, "\(session.url) sent an incomplete list of the tags of \(repository)")
            }
            tags.formUnion((json["tags"]?.arrayValue ?? []).compactMap(\.stringValue).filter { $0.utf8.count <= 128 })
            guard tags.count <= Self.tagLimit else {
                throw StatusError(.requestEntityTooLarge, "\(repository) has more than \(Self.tagLimit) tags")
            }
            guard let next = response.nextPage else { return tags.sorted() }
            page = next.text
        }
        throw StatusError(.requestEntityTooLarge, "the tags of \(repository) fill more than \(Self.pageLimit) pages")
    }

    public func referrers(of subject: Digest, in repository: Repository) async throws -> [Descriptor] {
        var (referrers, page): ([Descriptor], _) = ([], url(repository, "referrers/\(subject)"))
        for number in 0..<Self.pageLimit where referrers.count <= Self.referrerLimit {
            let response = try await session.open(
                HTTPRequest("GET", page), in: repository, tolerating: number == 0 ? Self.withoutReferrers : [])
            guard response.isSuccess else { return [] }
            referrers += try ImageManifest(bytes: try await response.bytes(limit: ImageManifest.sizeLimit)).manifests
            guard let next = response.nextPage else { return referrers }
            page = next.text
        }
        throw StatusError(.requestEntityTooLarge, "the list of the referrers of \(repository)@\(subject) is too long")
    }

    public func writeManifest(_ manifest: ImageManifest, tag: String?, in repository: Repository) async throws {
        let request = HTTPRequest(
            "PUT", url(repository, "manifests/\(tag ?? manifest.digest.description)"),
            headers: [HTTPRequest.Header("Content-Type", manifest.descriptor.mediaType.description)],
            body: manifest.bytes)
        _ = try await session.open(request, in: repository)
    }

    func url(_ repository: Repository, _ path: String) -> String { "\(session.url)/v2/\(repository)/\(path)" }
}
