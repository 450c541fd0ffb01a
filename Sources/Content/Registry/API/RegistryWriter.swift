import APIServer
import ContentStore
import CorbelAPI
import Effects
import OCI
import Storage

/// Handles one authorized request that pushes or deletes.
struct RegistryWriter {
    /// How many uploads a process receives at a time. Each holds a few chunks in memory.
    private static let uploadLimit = 64

    let registry: Registry
    let request: APIRequest
    let policy: (any RegistryPolicy)?

    private var body: ByteStream {
        if let read = request.streamedBody { return ByteStream(unfolding: read) }
        return ByteStream { continuation in
            continuation.yield(request.body)
            continuation.finish()
        }
    }

    // MARK: Uploads

    /// Mounts a blob, stores one that comes with the request, or opens an upload.
    func startUpload(in repository: Repository) async throws -> APIResponse {
        // Blobs belong to the project, so `from` is irrelevant. A blob of another project has to be uploaded.
        if let digest = request.parameter("mount").flatMap({ Digest($0) }),
            try await registry.retain(digest, in: repository)
        {
            return created(digest, in: repository)
        }
        let digest = try request.parameter("digest").map { try Digest(parameter: $0) }
        let id = registry.random.uuid()
        return try await registry.uploads.exclusively(StorageKey.upload(id, in: repository)) {
            try await append(to: id, in: repository, at: 0, endingAs: digest)
        }
    }

    /// Reports on an upload, appends to it, completes it or cancels it.
    func continueUpload(_ id: String, in repository: Repository) async throws -> APIResponse {
        let key = StorageKey.upload(id, in: repository)
        return try await registry.uploads.exclusively(key) {
            guard let size = try await registry.storage.size(ofUpload: key) else { throw RegistryError.unknownUpload }
            switch request.method {
            case "DELETE":
                try await registry.discardUpload(key)
                return RegistryHandler.response(204)
            case "PATCH", "PUT":
                if let range = request.header("content-range"), Self.start(of: range) != size {
                    throw RegistryError(
                        416, .uploadInvalid, "Content-Range: \(range) does not start at \(size), the end of the upload",
                        fields: fields(ofUpload: id, in: repository, size: size))
                }
                let digest = request.method == "PUT" ? try Digest(parameter: request.parameter("digest") ?? "") : nil
                return try await append(to: id, in: repository, at: size, endingAs: digest)
            default: return RegistryHandler.response(204, fields(ofUpload: id, in: repository, size: size))
            }
        }
    }

    private static func start(of range: String) -> Int64? {
        range.wholeMatch(of: /(?:bytes[ =])?([0-9]+)-[0-9]+(?:\/.*)?/).flatMap { Int64($0.1) }
    }

    /// Appends the body to an upload whose lock the caller holds, and completes it if there is a digest.
    private func append(
        to id: String, in repository: Repository, at offset: Int64, endingAs digest: Digest?
    ) async throws -> APIResponse {
        guard registry.uploads.activeCount <= Self.uploadLimit else {
            throw StatusError(
                .tooManyRequests, "the registry receives \(Self.uploadLimit) uploads already", retryAfter: .seconds(5))
        }
        let key = StorageKey.upload(id, in: repository)
        if let digest { try await policy?.admit(digest, tag: nil, to: repository, by: request.user) }
        let progress = try await registry.append(body, toUpload: key, at: offset)
        guard let digest else {
            return RegistryHandler.response(202, fields(ofUpload: id, in: repository, size: progress.count))
        }
        do {
            try await registry.commitUpload(key, progress, as: digest, in: repository)
        } catch let error as StatusError where error.reason == .badRequest {
            throw RegistryError(400, .digestInvalid, error.message)
        }
        return created(digest, in: repository)
    }

    private func fields(ofUpload id: String, in repository: Repository, size: Int64) -> [(name: String, value: String)]
    {
        // An empty upload has the range 0-0, as in other registries.
        [
            ("location", "/v2/\(repository)/blobs/uploads/\(id)"), ("range", "0-\(max(0, size - 1))"),
            ("docker-upload-uuid", id),
        ]
    }

    private func created(_ digest: Digest, in repository: Repository) -> APIResponse {
        RegistryHandler.response(
            201, [("location", "/v2/\(repository)/blobs/\(digest)"), ("docker-content-digest", digest.description)])
    }

    // MARK: Manifests

    func putManifest(_ reference: ManifestReference, in repository: Repository) async throws -> APIResponse {
        let manifest: ImageManifest
        do {
            manifest = try ImageManifest(bytes: try await manifestBytes())
            var tag: String?
            switch reference {
            case .tag(let name): tag = name
            case .digest(manifest.digest): break
            case .digest(let digest):
                throw RegistryError(
                    400, .digestInvalid, "the manifest has the digest \(manifest.digest), not \(digest)")
            }
            try await policy?.admit(manifest.digest, tag: tag, to: repository, by: request.user)
            if let tag { try await keepImage(of: .init(tag, in: repository), replacedBy: manifest) }
            try await registry.writeManifest(manifest, tag: tag, in: repository)
        } catch let error as StatusError where [.badRequest, .notFound].contains(error.reason) {
            throw RegistryError(400, error.reason == .notFound ? .manifestBlobUnknown : .manifestInvalid, error.message)
        }
        var fields: [(name: String, value: String)] = [
            ("location", "/v2/\(repository)/manifests/\(manifest.digest)"),
            ("docker-content-digest", manifest.digest.description),
        ]
        if let subject = manifest.subject { fields.append(("oci-subject", subject.digest.description)) }
        return RegistryHandler.response(201, fields)
    }

    /// A cluster may run the image that a tag names now, and need it again after a revert or a restore.
    private func keepImage(of tag: ContentRoots.Tag, replacedBy new: ImageManifest) async throws {
        do {
            guard let old = try await registry.manifest(.tag(tag.name), in: tag.repository), old.digest != new.digest,
                try await policy?.roots(in: tag.repository.project).tags[tag] != nil
            else { return }
            try await registry.writeManifest(
                old, tag: tag.replacedPrefix + old.digest.hexadecimal.prefix(12), in: tag.repository)
        } catch let error as StatusError where [.badRequest, .notFound].contains(error.reason) {
            // The former image is damaged, and this push may be the repair.
        }
    }

    private func manifestBytes() async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await chunk in body {
            bytes += chunk
            guard bytes.count <= ImageManifest.sizeLimit else {
                throw RegistryError(413, .manifestInvalid, "a manifest may have at most 4 MiB")
            }
        }
        return bytes
    }

    // MARK: Deletion

    func deleteManifest(_ reference: ManifestReference, in repository: Repository) async throws -> APIResponse {
        guard let manifest = try await registry.manifest(reference, in: repository) else {
            throw RegistryError.unknownManifest(reference, in: repository)
        }
        let used = try await confirmDeletion(of: reference, in: repository)
        try await registry.removeManifest(reference, in: repository)
        if case .digest = reference { try await registry.removeManifests(of: manifest, in: repository, keeping: used) }
        return RegistryHandler.response(202)
    }

    func deleteBlob(_ digest: Digest, in repository: Repository) async throws -> APIResponse {
        guard try await registry.size(ofBlob: digest, in: repository) != nil else {
            throw RegistryError.unknownBlob(digest, in: repository)
        }
        _ = try await confirmDeletion(of: .digest(digest), in: repository)
        try await registry.removeBlob(digest, in: repository)
        return RegistryHandler.response(202)
    }

    /// Throws if the content is in use, unless the parameter `confirm` names it. Returns all that is in use.
    private func confirmDeletion(of reference: ManifestReference, in repository: Repository) async throws -> Set<Digest>
    {
        // A damaged manifest may make the roots unreadable, and removing its tag repairs that.
        if case .tag(let tag) = reference, request.parameter("confirm") == tag { return [] }
        guard let roots = try await policy?.roots(in: repository.project) else { return [] }
        let users = try await ContentGraph(of: repository.project, in: registry).users(from: roots)
        let user =
            switch reference {
            case .digest(let digest): users[digest]
            case .tag(let tag):
                roots.tags[.init(tag, in: repository)] ?? AttachmentTag(tag).flatMap { users[$0.subject] }
            }
        guard let user, request.parameter("confirm") != reference.description else { return Set(users.keys) }
        throw RegistryError(
            409, .denied,
            "the \(user) needs \(reference), and this may be the last copy; to delete it anyway, run "
                + "`kubectl delete --raw '\(request.path)?confirm=\(reference)'`")
    }
}
