import ContentStore
import CorbelAPI
import OCI

/// An image or an artifact, and where its blobs can be read.
public struct SourceImage: Sendable {
    /// The blob that is the configuration of an OS image.
    static let emptyConfiguration = Array("{}".utf8)

    /// The name under which clusters use the image.
    let name: ImageReference
    let root: ImageManifest
    let source: any ContentSource
    let repository: Repository

    /// Returns the manifest of an OS image, a Kubernetes image or an installer, which depends only on the file.
    static func manifest(ofFile file: Descriptor) throws(StatusError) -> ImageManifest {
        try ImageManifest(
            artifactType: file.mediaType, configuration: Descriptor(mediaType: .empty, of: emptyConfiguration),
            layers: [file])
    }

    /// Returns the image's signatures and other attachments, named by their tags or else by their digests.
    func attachments(platforms: [String]) async throws -> [SourceImage] {
        let manifests = try await source.manifests(from: root, in: repository, platforms: platforms)
        return try await source.attachments(of: manifests.map(\.digest), in: repository).map { attachment in
            var name = name
            (name.tag, name.digest) = (attachment.tag, attachment.tag == nil ? attachment.root.digest : nil)
            return SourceImage(name: name, root: attachment.root, source: source, repository: repository)
        }
    }

    /// Throws `notFound` if this is a single image whose configuration names none of `platforms`.
    func checkPlatform(among platforms: [String]) async throws {
        guard !platforms.isEmpty, let configuration = root.configuration else { return }
        let bytes = try await source.bytes(ofBlob: configuration.digest, in: repository, limit: ImageManifest.sizeLimit)
        var entry = root.descriptor
        // A configuration has the same fields as the platform of an entry of an index.
        entry.platform = try? JSONValue(parsing: bytes)
        guard let system = entry.platform?["os"]?.stringValue,
            let architecture = entry.platform?["architecture"]?.stringValue, !entry.isFor(platforms)
        else { return }
        let wanted = platforms.joined(separator: " or ")
        throw StatusError(.notFound, "\(name) is only for \(system)/\(architecture), but --platform is \(wanted)")
    }
}

extension ImageReference {
    /// Returns the name with the digest that a profile pins: that of the file for an OS image or a Kubernetes
    /// image, and otherwise that of the manifest.
    func pinned(to manifest: ImageManifest) -> ImageReference {
        var pinned = self
        pinned.digest = manifest.isImageFile ? manifest.layers.first?.digest : manifest.digest
        return pinned
    }
}
