import ContentStore
import CorbelAPI
import Digests
public import Effects
public import ImageFormat
public import OCI

/// The artifact in which a project keeps upstream's releases and the scanner's database, and bundles carry them.
public enum Advisories {
    /// Its name in the project's mirror.
    public static let name = ImageReference("corbel.dev/advisories:latest")
    /// The files of its layers, in their order.
    public static let files = ["releases.json", "database.tar.zst"]
}

extension ImageMirror {
    /// What a scanner can read of an image.
    public enum ScanSource: Sendable {
        /// A file with the SBOM of an image file. An OS image has a distribution, such as `debian-13`.
        case billOfMaterials(path: String, distribution: String?)
        /// A directory with the OCI layout of a container image.
        case layout(path: String)
    }

    /// Reads the footer of an image file that is named with its digest; `nil` if the project has no such file.
    public func imageFile(_ image: String) async throws -> ImageFile? {
        guard let digest = ImageReference(image)?.digest, let size = try await store.size(ofImage: image, in: project)
        else { return nil }
        return try await ImageFile(ImageBytes(blob: digest, size: size, in: .content(of: project), of: store))
    }

    /// Writes an image for a scanner into an empty directory; `nil` if the hub lacks it, or it lists no software.
    public func export(_ image: String, to directory: String, files: any FileStore) async throws -> ScanSource? {
        guard let name = ImageReference(image) else { return nil }
        if let file = try await imageFile(image), let digest = name.digest {
            // The attached SBOM of an image from an earlier release has fewer package URLs.
            let inventory = try await file.inventory()
            guard inventory.packages != nil || file.header.kind == .agent else { return nil }
            let document = BillOfMaterials(header: file.header, file: digest, inventory: inventory)
            try await files.writeDurably("\(directory)/sbom.json", document.json.encoded, mode: 0o600)
            return .billOfMaterials(path: "\(directory)/sbom.json", distribution: inventory.distribution)
        }
        let repository = try repository(of: name)
        guard let root = try await store.manifest(name.manifest, in: repository),
            let manifest = try await store.manifests(from: root, in: repository).last(where: {
                !$0.layers.isEmpty && $0.isContainerImage
            })
        else { return nil }
        try await files.makeDirectory("\(directory)/blobs/sha256", mode: 0o700)
        let small = [
            "oci-layout": Array(#"{"imageLayoutVersion":"1.0.0"}"#.utf8),
            OCILayout.file(of: manifest.digest): manifest.bytes,
            OCILayout.indexFile: try ImageManifest(indexOf: [manifest.descriptor]).bytes,
        ]
        for (path, bytes) in small { try await files.writeDurably("\(directory)/\(path)", bytes, mode: 0o600) }
        for blob in Set(manifest.blobs) {
            try await download(
                blob, in: repository, to: "\(directory)/\(OCILayout.file(of: blob.digest))", files: files)
        }
        return .layout(path: directory)
    }

    /// Stores the ``Advisories/files`` of a directory.
    public func pushAdvisories(from directory: String, files: any FileReader) async throws {
        guard let name = Advisories.name else { return }
        var layers: [Descriptor] = []
        for path in Advisories.files.map({ "\(directory)/\($0)" }) {
            let file = try await Descriptor.describing(files.stream(path), as: .bytes)
            try await upload(path, files: files, as: file, to: try repository(of: name), subject: "\(name)")
            layers.append(file)
        }
        let manifest = try ImageManifest(
            artifactType: .advisories, configuration: Descriptor(mediaType: .empty, of: SourceImage.emptyConfiguration),
            layers: layers)
        try await store.writeManifest(manifest, tag: name.tag, in: try repository(of: name))
    }

    /// Returns the project's ``Advisories``. Throws `notFound` if it has none.
    public func advisories() async throws -> SourceImage {
        guard let name = Advisories.name,
            let root = try await store.manifest(name.manifest, in: try repository(of: name))
        else {
            throw StatusError(
                .notFound,
                "the project \(project) has no advisories: run `corbel scan` with internet access, or push a "
                    + "bundle that was created with --advisories")
        }
        return SourceImage(name: name, root: root, source: store, repository: try repository(of: name))
    }

    /// Writes the project's ``Advisories/files`` into a directory.
    public func pullAdvisories(to directory: String, files: any FileStore) async throws {
        let artifact = try await advisories()
        for (blob, name) in zip(artifact.root.layers, Advisories.files) {
            try await download(blob, in: artifact.repository, to: "\(directory)/\(name)", files: files)
        }
    }

    private func download(
        _ blob: Descriptor, in repository: Repository, to path: String, files: any FileStore
    ) async throws {
        var hash = SHA256Digest()
        try await files.writeDurably(path, [], mode: 0o600)
        for try await chunk in try await store.readBlob(blob.digest, in: repository, from: 0) {
            hash.update(chunk)
            try await files.appendLazily(path, chunk, mode: 0o600)
        }
        guard hash.prefixed != blob.digest.description else { return }
        try await files.remove(path)
        throw StatusError(.internalError, "the blob \(blob.digest) of \(repository) is damaged")
    }
}

extension ImageManifest {
    /// An index may also list attestations, whose layers are no file systems.
    fileprivate var isContainerImage: Bool { layers.allSatisfy { $0.mediaType.description.contains("tar") } }
}
