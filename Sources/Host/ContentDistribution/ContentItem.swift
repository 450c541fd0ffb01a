public import OCI

/// Something that a host fetches as a whole.
public enum ContentItem: Sendable, Hashable, CustomStringConvertible {
    /// A container image with the layers of this host's platform. Its repository is in the area `images`.
    case image(Repository, ManifestReference)
    case blob(Digest, Area)

    /// A part of a host's cache. In its registry, each is a project, so that no repository of one serves the blobs of
    /// another.
    public enum Area: String, Sendable, CaseIterable {
        case images, systems, layers

        public var repository: Repository { .content(of: rawValue) }
    }

    /// Creates the item of an image's name, such as `quay.io/cilium/cilium:v1.17.4`; `nil` if the name is invalid.
    init?(image name: String) {
        guard let image = ImageReference(name), let repository = image.mirror(in: Area.images.rawValue) else {
            return nil
        }
        self = .image(repository, image.manifest)
    }

    /// Creates the item of an OS, Kubernetes or agent image, which share an area; `nil` if the digest is invalid.
    init?(hostImage digest: String) {
        guard let digest = Digest(digest) else { return nil }
        self = .blob(digest, .systems)
    }

    /// The item's repository at hosts.
    var repository: Repository {
        switch self {
        case .image(let repository, _): repository
        case .blob(_, let area): area.repository
        }
    }

    /// Whether the item's content may change.
    var isTag: Bool { if case .image(_, .tag) = self { true } else { false } }

    public var description: String {
        let name = repository.description.dropFirst(repository.project.count + 1)
        return switch self {
        case .image(_, .tag(let tag)): "the image \(name):\(tag)"
        case .image(_, .digest(let digest)): "the image \(name)@\(digest)"
        case .blob(let digest, .images): "the image layer \(digest)"
        case .blob(let digest, .systems): "the OS image \(digest)"
        case .blob(let digest, .layers): "the layer content \(digest)"
        }
    }
}
