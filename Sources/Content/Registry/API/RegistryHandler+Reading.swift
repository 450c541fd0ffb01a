import APIServer
import ContentStore
import CorbelAPI
import Effects
import OCI

extension RegistryHandler {
    func blob(_ digest: Digest, in repository: Repository, _ request: APIRequest) async throws -> APIResponse {
        guard let size = try await source.size(ofBlob: digest, in: repository) else {
            throw RegistryError.unknownBlob(digest, in: repository)
        }
        let range = request.byteRange(size: size)
        guard range?.isEmpty != true else {
            throw RegistryError(
                416, .sizeInvalid, "Range: \(request.header("range") ?? "") selects none of the blob's \(size) bytes",
                fields: [("content-range", "bytes */\(size)")])
        }
        let chunks: ByteStream =
            request.method == "HEAD" || size == 0
            ? .empty : try await source.readBlob(digest, in: repository, range: range ?? 0..<size)
        var content = APIResponse.Content(
            contentType: MediaType.bytes.description, length: range.map { Int64($0.count) } ?? size
        ) { _ in try await chunks.nextChunk() ?? [] }
        content.fields = [
            ("docker-content-digest", digest.description), ("accept-ranges", "bytes"),
            ("x-content-type-options", "nosniff"), Self.versionField,
        ]
        if let range {
            content.status = 206
            content.fields.append(("content-range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)"))
        }
        return .content(content)
    }

    func manifest(_ reference: ManifestReference, in repository: Repository) async throws -> APIResponse {
        guard let manifest = try await servedManifest(reference, in: repository) else {
            throw RegistryError.unknownManifest(reference, in: repository)
        }
        return Self.response(
            200, [("docker-content-digest", manifest.digest.description)],
            type: manifest.descriptor.mediaType.description, body: manifest.bytes)
    }

    /// The referrers of an image are served under their fallback tag too. That is how they reach hosts, which cache
    /// only manifests and blobs.
    private func servedManifest(
        _ reference: ManifestReference, in repository: Repository
    ) async throws -> ImageManifest? {
        if let registry, let tag = AttachmentTag(reference.description), tag.kind == .referrers {
            let referrers = try await registry.referrers(of: tag.subject, in: repository)
            if !referrers.isEmpty { return try ImageManifest(indexOf: referrers) }
        }
        return try await source.manifest(reference, in: repository)
    }

    func tags(in repository: Repository, _ request: APIRequest) async throws -> APIResponse {
        let tags = try await source.tags(in: repository)
        guard !tags.isEmpty else { throw RegistryError(404, .nameUnknown, "the repository \(repository) has no tags") }
        return try Self.page(of: tags, as: "tags", in: ["name": .string(repository.description)], request)
    }

    func catalog(of registry: Registry, _ request: APIRequest) async throws -> APIResponse {
        var names: Set<String> = []
        for project in try await projects() where await allows(.list(.content(of: project)), request.user) {
            names.formUnion(try await registry.manifests(in: project).map { $0.repository.description })
        }
        return try Self.page(of: names.sorted(), as: "repositories", in: [:], request)
    }

    /// Returns the part of sorted `names` that the parameters `n` and `last` select, with a link to the next part.
    private static func page(
        of names: [String], as field: String, in envelope: JSONValue, _ request: APIRequest
    ) throws -> APIResponse {
        let (count, last) = (request.parameter("n") ?? "\(names.count)", request.parameter("last") ?? "")
        guard let limit = Int(count), limit >= 0 else {
            throw StatusError(.badRequest, "query parameter n: \"\(count)\" is not a number of 0 or more")
        }
        let remaining = names.filter { $0 > last }
        let page = remaining.prefix(limit)
        var json = envelope
        json[field] = JSONValue(Array(page))
        guard page.count < remaining.count, let end = page.last else { return response(200, body: json.encoded) }
        let next = "\(request.path)?\(FormEncoding.encode([("n", count), ("last", end)]))"
        return response(200, [("link", "<\(next)>; rel=\"next\"")], body: json.encoded)
    }

    func referrers(
        of subject: Digest, in repository: Repository, _ registry: Registry, _ request: APIRequest
    ) async throws -> APIResponse {
        let type = request.parameter("artifactType").map { MediaType($0.replacing(" ", with: "+")) }
        let referrers = try await registry.referrers(of: subject, in: repository)
        let index = try ImageManifest(indexOf: referrers.filter { type == nil || $0.artifactType == type })
        return Self.response(
            200, type == nil ? [] : [("oci-filters-applied", "artifactType")], type: MediaType.imageIndex.description,
            body: index.bytes)
    }
}

extension RegistryError {
    static func unknownBlob(_ digest: Digest, in repository: Repository) -> RegistryError {
        RegistryError(404, .blobUnknown, "the project \(repository.project) has no blob \(digest)")
    }

    static func unknownManifest(_ reference: ManifestReference, in repository: Repository) -> RegistryError {
        RegistryError(404, .manifestUnknown, "the repository \(repository) has no manifest \(reference)")
    }
}
