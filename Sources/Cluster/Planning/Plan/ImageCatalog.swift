public import ContentStore
import CorbelAPI
import Revisions

/// The operating-system images at the hub. Each image is looked up once.
public struct ImageCatalog: Sendable {
    /// What the hub reports about an image. By default, nothing is known.
    struct Status: Sendable, Hashable {
        var byteCount: Int64?
        var isMissing = false
    }

    private let registry: any ContentSource
    private var cache: [String: Status] = [:]

    public init(registry: any ContentSource) { self.registry = registry }

    /// Returns the status of a revision's image. Nothing is known about an image that is not referenced by digest.
    mutating func status(of revision: ClusterRevision) async throws -> Status {
        guard let digest = ImageDigest.of(reference: revision.osImage) else { return Status() }
        let key = "\(revision.namespace)@\(digest)"
        if let cached = cache[key] { return cached }
        var status = Status()
        do {
            status.byteCount = try await registry.size(ofImageOf: revision)
            status.isMissing = status.byteCount == nil
        } catch let error as StatusError where error.reason == .forbidden {
            // A user may be allowed to approve updates without being allowed to pull.
            status = Status()
        }
        cache[key] = status
        return status
    }
}
