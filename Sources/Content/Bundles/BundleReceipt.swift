public import ContentStore
public import CorbelAPI
public import OCI
public import PKI

/// What a hub keeps of a bundle whose signature it has verified: everything that the signature covers, by digest.
public struct BundleReceipt: Sendable {
    /// The largest total size of a bundle's index, manifests, packs and profiles, in bytes.
    public static let documentLimit = 32 << 20
    private static let mediaType = MediaType("application/vnd.corbel.bundle.receipt.v1+json")

    /// The digest of the bundle's index.
    public let digest: Digest
    /// The `keyID` of the key that has signed the bundle.
    public let keyID: String
    /// The profiles, each as `NAME:VERSION`.
    public private(set) var profiles: Set<String> = []
    /// All manifests and blobs.
    public private(set) var digests: Set<Digest> = []
    /// Each as `REPOSITORY:TAG@DIGEST`.
    private var tags: Set<String> = []

    /// Checks the signature of ``AirGapBundle/signedPart``, and follows the digests from its index.
    ///
    /// - Returns: `nil` if none of the keys has signed it.
    /// - Throws: `badRequest` if a document that the index leads to is malformed.
    public init?(verifying part: JSONValue, with keys: [SignatureVerifier], for project: String) throws {
        let decoded = { (json: JSONValue?) in json?.stringValue.flatMap(Base64.decode) ?? [] }
        let (bytes, signature) = (decoded(part["index"]), decoded(part["signature"]))
        guard let key = keys.first(where: { $0.isValid(signature, for: bytes) }) else { return nil }
        let index = try ImageManifest(bytes: bytes)
        (digest, keyID) = (index.digest, key.keyID)
        var documents: [Digest: [UInt8]] = [:]
        for document in (part["documents"]?.arrayValue ?? []).lazy.map(decoded) {
            documents[Digest(of: document)] = document
        }
        var pending = index.manifests
        while let entry = pending.popLast() {
            digests.insert(entry.digest)
            // An index also lists the platforms that the bundle lacks.
            guard let document = documents.removeValue(forKey: entry.digest) else { continue }
            let manifest = try ImageManifest(bytes: document)
            pending += manifest.manifests
            digests.formUnion(manifest.blobs.map(\.digest))
            guard entry.artifactType == BundleContents.mediaType,
                let text = manifest.configuration.flatMap({ documents.removeValue(forKey: $0.digest) })
            else { continue }
            let contents = BundleContents(json: (try? JSONValue(parsing: text)) ?? [:])
            profiles.formUnion(contents.profiles.map { "\($0.profileName):\($0.version)" })
        }
        for entry in index.manifests {
            guard let name = ImageMirror.name(of: entry), let tag = name.tag, let repository = name.mirror(in: project)
            else { continue }
            let destination = entry.artifactType == .installer ? .installers(of: project) : repository
            tags.insert("\(destination):\(tag)@\(entry.digest)")
        }
    }

    private init?(json: JSONValue) {
        guard let digest = json["digest"]?.stringValue.flatMap({ Digest($0) }) else { return nil }
        self.digest = digest
        keyID = json["keyID"]?.stringValue ?? ""
        profiles = Set(json["profiles"]?.stringList ?? [])
        digests = Set((json["digests"]?.stringList ?? []).compactMap { Digest($0) })
        tags = Set(json["tags"]?.stringList ?? [])
    }

    /// Whether the bundle has a blob or a manifest, and gives it this tag.
    public func covers(_ digest: Digest, tag: String?, in repository: Repository) -> Bool {
        tag.map { tags.contains("\(repository):\($0)@\(digest)") } ?? digests.contains(digest)
    }

    /// Stores the receipt in `Repository.bundles(of:)`, with the digits of ``digest`` as its tag.
    public func write(to store: any ContentStore, project: String) async throws {
        let json: JSONValue = [
            "digest": .string(digest.description), "keyID": .string(keyID), "profiles": JSONValue(profiles.sorted()),
            "digests": JSONValue(digests.sorted().map(\.description)), "tags": JSONValue(tags.sorted()),
        ]
        let (bytes, repository) = (json.encoded, Repository.bundles(of: project))
        guard bytes.count <= JSONLimits().bytes else {
            throw StatusError(.requestEntityTooLarge, "the bundle has too many blobs (\(digests.count)): split it")
        }
        let blob = try await store.writeBlob(bytes, as: Self.mediaType, in: repository)
        let manifest = try ImageManifest(artifactType: Self.mediaType, configuration: blob, layers: [])
        try await store.writeManifest(manifest, tag: digest.hexadecimal, in: repository)
    }

    /// Reads the receipt with a tag; `nil` if it has been deleted.
    public static func read(
        _ tag: String, of project: String, in source: any ContentSource
    ) async throws -> BundleReceipt? {
        let repository = Repository.bundles(of: project)
        guard let blob = try await source.manifest(.tag(tag), in: repository)?.configuration,
            try await source.size(ofBlob: blob.digest, in: repository) != nil
        else { return nil }
        let bytes = try await source.bytes(ofBlob: blob.digest, in: repository, limit: JSONLimits().bytes)
        return BundleReceipt(json: try JSONValue(parsing: bytes))
    }
}
