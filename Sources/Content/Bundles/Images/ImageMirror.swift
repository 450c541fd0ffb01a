public import ContentStore
import CorbelAPI
public import Effects
import ImageFormat
public import OCI
public import PKI
import Synchronization

/// Announces a step, such as the upload of an image, and returns the receiver of its progress.
public typealias StepProgress = @Sendable (_ step: String) -> TransferProgress

/// The copies of container images and OS images that a project has in the hub's registry.
public struct ImageMirror: Sendable {
    /// Returns the registry that an image's name starts with.
    public typealias Upstream = @Sendable (ImageReference) async throws -> any ContentSource

    /// The first bytes of a SquashFS file system, which an OS image is.
    private static let systemMagic = Array("hsqs".utf8)

    let store: any ContentStore
    let project: String
    let progress: StepProgress

    public init(store: any ContentStore, project: String, progress: @escaping StepProgress = { _ in { _, _ in } }) {
        self.store = store
        self.project = project
        self.progress = progress
    }

    /// Stores an image file, or the images of an OCI layout in a directory or a tar archive.
    ///
    /// - Parameters:
    ///   - name: Required for an image that its header or its layout does not name.
    ///   - platforms: The images to take from an index; if empty, all.
    /// - Returns: The names with their digests.
    public func push(
        _ path: String, files: any FileReader, as name: ImageReference?, platforms: [String] = []
    ) async throws -> [ImageReference] {
        if (try? await files.exists("\(path)/\(OCILayout.indexFile)")) == true {
            return try await push(OCILayout(directory: path, files: files), as: name, platforms: platforms)
        }
        let start = try await files.read(path, at: 0, count: TarHeader.blockSize)
        if TarHeader(start) != nil {
            return try await push(try await OCILayout(archive: path, files: files), as: name, platforms: platforms)
        }
        guard start.starts(with: Self.systemMagic) else {
            throw EffectError(
                .invalid,
                "\(path) is neither an OS image (as `corbel image build` writes it) nor an OCI layout in an "
                    + "uncompressed tar archive")
        }
        guard platforms.isEmpty else { throw EffectError(.invalid, "\(path) is an image file, which has no platforms") }
        if let name { return [try await pushHostImage(path, files: files, as: name)] }
        guard let own = ImageReference(try await ImageFile.read(at: path, files: files).header.reference) else {
            throw EffectError(.invalid, "\(path) has no valid name and version: add the name by which clusters use it")
        }
        return [try await pushHostImage(path, files: files, as: own)]
    }

    /// Copies an image and its signatures from its own registry, and returns its name with its digest.
    public func copy(
        _ image: ImageReference, from upstream: any ContentSource, as name: ImageReference, platforms: [String]
    ) async throws -> ImageReference {
        guard let root = try await upstream.manifest(image.manifest, in: image.repository) else {
            throw StatusError(.notFound, "\(image) does not exist")
        }
        let found = SourceImage(name: name, root: root, source: upstream, repository: image.repository)
        return try await pushWithAttachments(found, platforms: platforms)
    }

    private func pushWithAttachments(_ image: SourceImage, platforms: [String]) async throws -> ImageReference {
        try await image.checkPlatform(among: platforms)
        let pinned = try await push(image, platforms: platforms)
        for attachment in try await image.attachments(platforms: platforms) {
            try await push(attachment, platforms: [])
        }
        return pinned
    }

    /// Returns a container image from the mirror, or else from its own registry.
    ///
    /// - Throws: `notFound` if neither has it for one of `platforms`.
    public func image(_ name: ImageReference, platforms: [String], upstream: Upstream) async throws -> SourceImage {
        let image = try await find(name, platforms: platforms, upstream: upstream)
        try await image.checkPlatform(among: platforms)
        return image
    }

    private func find(_ name: ImageReference, platforms: [String], upstream: Upstream) async throws -> SourceImage {
        let mirror = try repository(of: name)
        if let root = try await store.manifest(name.manifest, in: mirror),
            (try? await store.manifests(from: root, in: mirror, platforms: platforms)) != nil
        {
            return SourceImage(name: name, root: root, source: store, repository: mirror)
        }
        let source = try await upstream(name)
        guard let root = try await source.manifest(name.manifest, in: name.repository) else {
            throw StatusError(.notFound, "neither the hub nor \(name.registry) has it")
        }
        return SourceImage(name: name, root: root, source: source, repository: name.repository)
    }

    /// Returns an image file from the mirror, or else from its own registry.
    ///
    /// - Parameter name: A name that ends in the digest of the file.
    public func hostImage(_ name: ImageReference, of type: MediaType, upstream: Upstream) async throws -> SourceImage {
        guard let digest = name.digest else { throw StatusError(.badRequest, "its name lacks a digest") }
        var (source, repository): (any ContentSource, Repository) = (store, try self.repository(of: name))
        if try await source.size(ofBlob: digest, in: repository) == nil {
            (source, repository) = (try await upstream(name), name.repository)
        }
        guard let size = try await source.size(ofBlob: digest, in: repository) else {
            throw StatusError(.notFound, "neither the hub nor \(name.registry) has it")
        }
        let root = try SourceImage.manifest(ofFile: Descriptor(mediaType: type, digest: digest, size: size))
        return SourceImage(name: name, root: root, source: source, repository: repository)
    }

    /// Stores an image, and returns its name with its digest.
    @discardableResult
    func push(_ image: SourceImage, platforms: [String]) async throws -> ImageReference {
        let pinned = try Self.pin(image.name, to: image.root)
        let repository = image.root.isInstaller ? .installers(of: project) : try repository(of: image.name)
        try await store.copy(
            image.root, from: image.source, in: image.repository, to: repository,
            tag: try await tag(for: image.name, root: image.root), platforms: platforms,
            progress: uploadProgress(of: image.name.description))
        return pinned
    }

    /// Announces an upload with its first bytes, so not if the hub has all blobs.
    func uploadProgress(of subject: String) -> TransferProgress {
        struct Step: Sendable { let report: TransferProgress }
        let announced = Mutex<Step?>(nil)
        return { blob, count in
            let step = announced.withLock { $0 } ?? Step(report: progress("uploading \(subject)"))
            announced.withLock { $0 = step }
            step.report(blob, count)
        }
    }

    private func push(
        _ layout: OCILayout, as name: ImageReference?, platforms: [String]
    ) async throws -> [ImageReference] {
        var layout = layout
        let entries = try await layout.separateAttachments()
        let named = entries.compactMap { entry in Self.name(of: entry).map { (name: $0, entry: entry) } }
        var selected = named.filter { name == nil || $0.name == name }
        if let name, entries.count == 1 { selected = [(name, entries[0])] }
        guard !selected.isEmpty else {
            let known = named.map(\.name.description).joined(separator: ", ")
            let problem =
                if !named.isEmpty {
                    "has no image of that name; pass none, or one of: \(known)"
                } else if entries.count == 1 {
                    "does not name its image: add the name by which clusters use it, such as example.com/web:1.0"
                } else {
                    "has no image with a name: push each from a layout of its own, and add its name"
                }
            throw EffectError(.invalid, "\(layout.path) \(problem)")
        }
        var pushed: [ImageReference] = []
        for (name, entry) in selected {
            let root = try await layout.manifest(entry)
            let image = SourceImage(name: name, root: root, source: layout, repository: .unnamed)
            pushed.append(try await pushWithAttachments(image, platforms: platforms))
        }
        return pushed
    }

    private func pushHostImage(
        _ path: String, files: any FileReader, as name: ImageReference
    ) async throws -> ImageReference {
        _ = progress("reading \(path)")
        // A file without a header counts as an OS image. Hosts decide whether they accept it.
        let image = try await ImageFile(ImageBytes(path: path, files: files))
        if image == nil { _ = progress("warning: \(path) is truncated, or not from `corbel image`: it has no header") }
        // A host would take the wrong chunks for a bad transfer, and fetch them again and again.
        try await image?.verifyContent()
        let type = image?.header.kind.mediaType ?? .systemImage
        let file = try await Descriptor.describing(files.stream(path), as: type)
        let root = try SourceImage.manifest(ofFile: file)
        let (pinned, repository) = (try Self.pin(name, to: root), try repository(of: name))
        try await upload(path, files: files, as: file, to: repository, subject: name.description)
        try await store.writeManifest(root, tag: try await tag(for: name, root: root), in: repository)
        if let image { try await attachBillOfMaterials(of: image, to: root, in: repository) }
        return pinned
    }

    /// Returns a stored installer, under the name that it has in a bundle.
    public func installer(_ name: String) async throws -> SourceImage {
        let repository = Repository.installers(of: project)
        guard let reference = ImageReference("corbel/installer:\(name)"),
            let root = try await store.manifest(reference.manifest, in: repository), root.isInstaller
        else { throw StatusError(.notFound, "the project \(project) has no installer \(name)") }
        return SourceImage(name: reference, root: root, source: store, repository: repository)
    }

    /// Stores an installer's ISO.
    ///
    /// - Parameter name: A valid tag.
    public func pushInstaller(
        _ path: String, files: any FileReader, as name: String, signedBy signer: Signer? = nil
    ) async throws -> StoredInstaller {
        _ = progress("reading \(path)")
        let file = try await Descriptor.describing(files.stream(path), as: .installer)
        let repository = Repository.installers(of: project)
        try await upload(path, files: files, as: file, to: repository, subject: "\(repository):\(name)")
        return try await tag(StoredInstaller(name: name, file: file), signedBy: signer)
    }

    /// Stores the manifest of an installer whose ISO the project has.
    public func tag(_ installer: StoredInstaller, signedBy signer: Signer?) async throws -> StoredInstaller {
        let signed = try installer.signed(by: signer)
        let manifest = try SourceImage.manifest(ofFile: signed.file)
        try await store.writeManifest(manifest, tag: installer.name, in: .installers(of: project))
        return signed
    }

    /// Stores the blobs of an artifact that consists of one file.
    func upload(
        _ path: String, files: any FileReader, as file: Descriptor, to repository: Repository, subject: String
    ) async throws {
        let report = uploadProgress(of: subject)
        try await store.writeBlob(file, in: repository) { offset in
            files.stream(path, range: offset..<file.size).counting(from: offset) { chunk, end in
                report(file, end)
                return chunk
            }
        }
        try await store.writeBlob(SourceImage.emptyConfiguration, as: .empty, in: repository)
    }

    /// Returns the tag to write. A container image that is pinned by its digest does not move a tag that others use.
    private func tag(for name: ImageReference, root: ImageManifest) async throws -> String? {
        guard let tag = name.tag, name.digest == root.digest else { return name.tag }
        return try await store.manifest(.tag(tag), in: try repository(of: name)) == nil ? tag : nil
    }

    func repository(of name: ImageReference) throws(StatusError) -> Repository {
        guard let repository = name.mirror(in: project) else {
            throw StatusError(.badRequest, "\(name) cannot be mirrored: its name would be invalid or too long")
        }
        return repository
    }

    private static func pin(_ name: ImageReference, to root: ImageManifest) throws(StatusError) -> ImageReference {
        let pinned = name.pinned(to: root)
        guard name.digest == nil || name.digest == pinned.digest || name.digest == root.digest else {
            throw StatusError(.badRequest, "the image is \(pinned), not \(name): check the file and the name")
        }
        return pinned
    }

    /// Returns the name of an entry of a layout's index. Many tools record only the tag, which is not a name.
    static func name(of entry: Descriptor) -> ImageReference? {
        let text = entry.annotations["io.containerd.image.name"] ?? entry.annotations[OCILayout.nameAnnotation]
        return text.flatMap { $0.contains("/") || $0.contains(":") ? ImageReference($0) : nil }
    }
}

extension ImageManifest {
    var isInstaller: Bool { descriptor.artifactType == .installer }
}
