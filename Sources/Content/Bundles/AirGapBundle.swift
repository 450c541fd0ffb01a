public import ContentStore
public import CorbelAPI
public import Effects
public import OCI
public import PKI

/// One signed file with profiles, their packs and their images: an OCI layout in a tar archive.
///
/// The signature covers `index.json`, from which everything else is reached by its digest.
public struct AirGapBundle: Sendable {
    /// A container image, an attachment of one, an OS image or a Kubernetes image in a bundle.
    public struct Image: Sendable {
        public let name: ImageReference
        let root: ImageManifest
        /// The blobs of all its platforms.
        public let blobs: [Descriptor]

        /// What it is: `os-image`, `kubernetes`, `agent`, `installer`, `image` for a container image, or `attachment`
        /// for a signature, an attestation or an SBOM.
        public var kind: String {
            if root.subject != nil || AttachmentTag(name.tag ?? "") != nil { return "attachment" }
            if root.isInstaller { return "installer" }
            let names: [MediaType?: String] = [
                .systemImage: "os-image", .kubernetesImage: "kubernetes", .agentImage: "agent",
            ]
            return names[root.descriptor.artifactType] ?? "image"
        }
    }

    /// The digest of the index, which identifies the bundle.
    public let digest: Digest
    public let contents: BundleContents
    public let images: [Image]
    /// What a hub needs for a ``BundleReceipt``: the `index`, its `signature` and the `documents` below it, in base64,
    /// and the `key` that the signature was checked with here, if any.
    public let signedPart: JSONValue
    private let layout: OCILayout

    /// Reads the index and the manifests of a bundle, but not its blobs.
    ///
    /// - Parameter verifier: The key that must have signed the bundle; `nil` not to check the signature.
    /// - Throws: `corrupt` if the bundle is damaged or has another signature, `invalid` if the file is not a bundle.
    public init(path: String, files: any FileReader, verifier: SignatureVerifier?) async throws {
        // The magic number of a tar archive.
        guard try await files.read(path, at: 257, count: 5) == Array("ustar".utf8) else {
            throw EffectError(.invalid, "\(path) is not a bundle: pass a file that `corbel bundle create` wrote")
        }
        let layout = try await OCILayout(archive: path, files: files)
        guard let signature = try await layout.bytes(ofFile: BundleContents.signatureFile),
            let bytes = try await layout.bytes(ofFile: OCILayout.indexFile)
        else { throw EffectError(.invalid, "\(path) is not a bundle: push plain images with `corbel image push`") }
        guard verifier?.isValid(signature, for: bytes) != false else {
            throw EffectError(.corrupt, "\(path) was not signed with this key, or was changed after it was signed")
        }
        let index = try ImageManifest(bytes: bytes)
        let (contents, own) = try await Self.contents(of: index, in: layout)
        var (documents, size) = (own, own.reduce(bytes.count) { $0 + $1.count })
        var images: [Image] = []
        for entry in index.manifests {
            guard let name = ImageMirror.name(of: entry) else { continue }
            let root = try await layout.manifest(entry)
            let manifests = try await layout.manifests(from: root, in: .unnamed, platforms: contents.platforms)
            images.append(Image(name: name, root: root, blobs: manifests.flatMap(\.blobs)))
            documents += manifests.map(\.bytes)
            size += manifests.reduce(0) { $0 + $1.bytes.count }
            guard size > BundleReceipt.documentLimit else { continue }
            let limit = "\(BundleReceipt.documentLimit >> 20) MiB"
            throw EffectError(.invalid, "\(path) has more than \(limit) of manifests, packs and profiles: split it")
        }
        signedPart = [
            "index": .string(Base64.encode(bytes)), "signature": .string(Base64.encode(signature)),
            "documents": JSONValue(documents.map { Base64.encode($0) }), "key": .string(try verifier?.pem.text ?? ""),
        ]
        digest = index.digest
        self.contents = contents
        self.images = images
        self.layout = layout
    }

    /// The digest of the bundle that has to be pushed before this one.
    public var base: Digest? { contents.base }

    /// Every blob that the Packs and the images need, once, including those that were left out.
    public var blobs: [Descriptor] {
        var seen: Set<Digest> = []
        let all = contents.packs.flatMap(\.blobDescriptors) + images.flatMap(\.blobs)
        return all.filter { seen.insert($0.digest).inserted }
    }

    /// Whether a blob was left out, because the hub has it from ``base``.
    public func omits(_ blob: Descriptor) -> Bool { contents.omitted.contains(blob.digest) }

    /// Reads every blob. Throws `corrupt` if one is missing or has changed.
    public func verify(progress: StepProgress) async throws {
        let report = progress("verifying \(layout.path)")
        for blob in blobs where !omits(blob) {
            guard try await layout.size(ofBlob: blob.digest, in: .unnamed) == blob.size else {
                throw layout.damaged("the blob \(blob.digest) is missing or has another size")
            }
            let stream = try await layout.readBlob(blob.digest, in: .unnamed, from: 0).counting(from: 0) { chunk, end in
                report(blob, end)
                return chunk
            }
            guard try await Descriptor.describing(stream, as: blob.mediaType).digest == blob.digest else {
                throw layout.damaged("the blob \(blob.digest) has changed")
            }
        }
    }

    /// Verifies the whole bundle, and only then uploads the blobs and images that a project lacks. After an
    /// interruption, call it again. The caller applies the objects afterwards.
    ///
    /// - Parameter checkObjects: Throws if the hub would refuse the objects. It is called before any tag is written,
    ///   but after the blobs of the Packs, which the hub requires and collects again if they stay unused.
    /// - Throws: `corrupt` if the bundle is damaged, or `invalid` if the project lacks a blob that was left out.
    public func push(to mirror: ImageMirror, checkObjects: () async throws -> Void = {}) async throws {
        let repository = Repository.content(of: mirror.project)
        for blob in blobs where omits(blob) {
            guard try await mirror.store.size(ofBlob: blob.digest, in: repository) == nil else { continue }
            throw EffectError(
                .invalid,
                "\(layout.path) leaves out the blob \(blob.digest), which the project \(mirror.project) lacks: first "
                    + "push the bundle \(base?.description ?? ""), or create one without --since")
        }
        try await verify(progress: mirror.progress)
        let report = mirror.uploadProgress(of: "packs")
        for blob in contents.packs.flatMap(\.blobDescriptors) {
            try await mirror.store.copy(blob, from: layout, in: .unnamed, to: repository, progress: report)
        }
        try await checkObjects()
        for image in images {
            let source = SourceImage(name: image.name, root: image.root, source: layout, repository: .unnamed)
            try await mirror.push(source, platforms: contents.platforms)
        }
    }

    /// Copies the images, as for the cache of a host. The store verifies each blob.
    ///
    /// - Parameters:
    ///   - mirror: Receives the container images.
    ///   - repository: Receives the files of OS images and Kubernetes images, without manifests.
    ///   - progress: Receives the name of each image before it is copied.
    public func copyImages(
        to mirror: ImageMirror, imageFilesTo repository: Repository, progress: (ImageReference) -> Void
    ) async throws {
        for image in images where !image.root.isInstaller {
            progress(image.name)
            if image.root.isImageFile {
                for file in image.root.layers {
                    try await mirror.store.copy(file, from: layout, in: .unnamed, to: repository)
                }
            } else {
                let source = SourceImage(name: image.name, root: image.root, source: layout, repository: .unnamed)
                try await mirror.push(source, platforms: contents.platforms)
            }
        }
    }

    private static func contents(
        of index: ImageManifest, in layout: OCILayout
    ) async throws -> (BundleContents, documents: [[UInt8]]) {
        guard let entry = index.manifests.first(where: { $0.artifactType == BundleContents.mediaType }),
            case let manifest = try await layout.manifest(entry), let configuration = manifest.configuration
        else { throw EffectError(.invalid, "\(layout.path) is a bundle of another format: use a newer corbel") }
        do {
            let bytes = try await layout.bytes(
                ofBlob: configuration.digest, in: .unnamed, limit: BundleContents.sizeLimit)
            return (BundleContents(json: try JSONValue(parsing: bytes)), [manifest.bytes, bytes])
        } catch is StatusError {
            throw layout.damaged("its profiles and packs are missing or have changed")
        }
    }
}
