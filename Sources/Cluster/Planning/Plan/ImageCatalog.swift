public import ContentStore
import CorbelAPI
import Revisions

/// The system images and Kubernetes images at the hub. Each image is looked up once.
public struct ImageCatalog: Sendable {
    /// What the hub reports about an image. By default, nothing is known.
    struct Status: Sendable, Hashable {
        var byteCount: Int64?
        var isMissing = false
    }

    /// What the hub reports about the images of a revision.
    struct Images: Sendable, Hashable {
        var system = Status()
        var kubernetes = Status()
    }

    private let registry: any ContentSource
    private var cache: [String: Status] = [:]

    public init(registry: any ContentSource) { self.registry = registry }

    /// Returns the status of a revision's images. Nothing is known about an image that is not referenced by digest.
    mutating func status(of revision: ClusterRevision) async throws -> Images {
        let system = try await status(ofAll: revision.systemImages, in: revision.namespace)
        let kubernetes = try await status(ofAll: revision.kubernetesImages, in: revision.namespace)
        return Images(system: system, kubernetes: kubernetes)
    }

    /// Returns the size of the first architecture's image, and whether that of any architecture is missing.
    private mutating func status(ofAll images: [String], in project: String) async throws -> Status {
        var found: [Status] = []
        for image in images { found.append(try await status(of: image, in: project)) }
        return Status(byteCount: found.first?.byteCount, isMissing: found.contains { $0.isMissing })
    }

    private mutating func status(of image: String, in project: String) async throws -> Status {
        guard let digest = ImageDigest.of(reference: image) else { return Status() }
        let key = "\(project)@\(digest)"
        if let cached = cache[key] { return cached }
        var status = Status()
        do {
            status.byteCount = try await registry.size(ofImage: image, in: project)
            status.isMissing = status.byteCount == nil
        } catch let error as StatusError where error.reason == .forbidden {
            // A user may be allowed to approve updates without being allowed to pull.
            status = Status()
        }
        cache[key] = status
        return status
    }
}
