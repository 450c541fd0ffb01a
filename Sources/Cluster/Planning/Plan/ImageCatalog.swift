import CorbelAPI
import Revisions

/// The operating-system images at the hub. Each image is looked up once.
public struct ImageCatalog: Sendable {
    /// What the hub reports about an image. By default, nothing is known.
    public struct Status: Sendable, Hashable {
        var byteCount: Int64?
        var isMissing: Bool

        public init(byteCount: Int64? = nil, isMissing: Bool = false) {
            self.byteCount = byteCount
            self.isMissing = isMissing
        }
    }

    private let lookUp: @Sendable (_ digest: String) async throws -> Status
    private var cache: [String: Status] = [:]

    public init(lookUp: @escaping @Sendable (_ digest: String) async throws -> Status) { self.lookUp = lookUp }

    /// Returns the status of a revision's image. Nothing is known about an image that is not referenced by digest.
    mutating func status(of revision: ClusterRevision) async throws -> Status {
        guard let digest = ImageDigest.of(reference: revision.osImage) else { return Status() }
        if let cached = cache[digest] { return cached }
        let status = try await lookUp(digest)
        cache[digest] = status
        return status
    }
}
