public import CorbelAPI
import FleetRollouts
public import ResourceClient

extension ResourceClient {
    /// Returns the quarantine of one of these OS images in a project; `nil` if all may be installed.
    public func quarantine(of images: [String], in namespace: String) async throws -> ImageQuarantine? {
        try await list(ImageQuarantine.self, namespace: namespace).first { images.contains(where: $0.blocks) }
    }
}
