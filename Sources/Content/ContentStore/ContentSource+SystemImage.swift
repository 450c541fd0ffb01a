public import CorbelAPI
import OCI

extension ContentSource {
    /// Returns the size of a revision's system image in bytes; `nil` if it does not exist or has no digest.
    public func size(ofImageOf revision: ClusterRevision) async throws -> Int64? {
        guard let digest = ImageDigest.of(reference: revision.osImage).flatMap({ Digest($0) }) else { return nil }
        return try await size(ofBlob: digest, in: .content(of: revision.namespace))
    }
}
