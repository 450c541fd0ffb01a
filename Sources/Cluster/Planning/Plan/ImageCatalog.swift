public import ContentStore
public import CorbelAPI
import ImageFormat
import OCI
import Revisions

/// The OS images and Kubernetes images at the hub. Each image is looked up once.
public struct ImageCatalog: Sendable {
    /// What the hub reports about an image. By default, nothing is known.
    public struct Status: Sendable, Hashable {
        public var byteCount: Int64?
        public var isMissing = false
    }

    /// What the hub reports about the images of a revision.
    public struct Images: Sendable, Hashable {
        public var system = Status()
        /// The sizes of the OS images of the pools that have values of their own.
        public var poolBytes: [PoolID: Int64] = [:]
        public var kubernetes = Status()
        /// The bytes that a site downloads for them; `nil` if they are the same as before, or if that is not known.
        public var downloadBytes: Int64?

        public init() {}
    }

    private let registry: any ContentSource
    private var cache: [String: Status] = [:]
    private var downloads: [[String?]: Int64] = [:]

    public init(registry: any ContentSource) { self.registry = registry }

    /// Returns the status of a revision's images. Nothing is known about an image that is not referenced by digest.
    ///
    /// - Parameter current: The revision that the site runs, if the size of the download is wanted.
    public mutating func status(
        of revision: ClusterRevision, after current: ClusterRevision? = nil
    ) async throws -> Images {
        let project = revision.namespace
        var images = Images()
        images.system = try await status(ofAll: revision.systemImages, in: project)
        for pool in revision.pools {
            images.poolBytes[pool.id] = try await status(of: revision.forPool(pool.id).osImage, in: project).byteCount
        }
        images.kubernetes = try await status(ofAll: revision.kubernetesImages, in: project)
        guard let current else { return images }
        var pairs = [
            (revision.kubernetesImages.first, current.kubernetesImages.first),
            (revision.agentImages.first, current.agentImages.first),
        ]
        for pool in revision.distinctPools(after: current) {
            let image = revision.forPool(pool).systemImages.first
            guard !pairs.contains(where: { $0.0 == image }) else { continue }
            pairs.append((image, current.forPool(pool).systemImages.first))
        }
        for case (let new?, let old) in pairs
        where ImageDigest.of(reference: new) != ImageDigest.of(reference: old ?? "") {
            guard let bytes = try await missingBytes(of: new, given: old, in: project) else {
                images.downloadBytes = nil
                break
            }
            images.downloadBytes = (images.downloadBytes ?? 0) + bytes
        }
        return images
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

    /// Compares the chunks of two images as a host does. Without readable indexes, a host downloads all of the image.
    private mutating func missingBytes(of new: String, given old: String?, in project: String) async throws -> Int64? {
        if let known = downloads[[project, new, old]] { return known }
        guard let target = try await bytes(of: new, in: project) else { return nil }
        var missing = target.size
        if let old, let seed = try await bytes(of: old, in: project), let file = try? await ImageFile(target),
            let delta = try? await ImageDelta(to: file, from: [seed])
        {
            missing = delta.fetchedBytes
        }
        downloads[[project, new, old]] = missing
        return missing
    }

    private mutating func bytes(of image: String, in project: String) async throws -> ImageBytes? {
        guard let size = try await status(of: image, in: project).byteCount,
            let digest = ImageDigest.of(reference: image).flatMap({ Digest($0) })
        else { return nil }
        return ImageBytes(blob: digest, size: size, in: .content(of: project), of: registry)
    }
}
