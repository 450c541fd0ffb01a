import APICore
import OCI

extension ContentSource {
    /// Returns the size of an OS image or a Kubernetes image in bytes; `nil` if the project does not have it, or if
    /// the reference has no digest.
    public func size(ofImage reference: String, in project: String) async throws -> Int64? {
        guard let digest = ImageDigest.of(reference: reference).flatMap({ Digest($0) }) else { return nil }
        return try await size(ofBlob: digest, in: .content(of: project))
    }
}
