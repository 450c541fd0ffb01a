import ContentStore
import CorbelAPI
import OCI
import Testing

@testable import Planning

@Suite("The hub's images in a plan")
struct ImageCatalogTests {
    private struct OneBlob: ContentSource {
        func size(ofBlob digest: Digest, in repository: Repository) -> Int64? { digest == Digest(of: [1]) ? 1 : nil }
        func readBlob(_ digest: Digest, in repository: Repository, from offset: Int64) throws -> ByteStream {
            throw CancellationError()
        }
        func manifest(_ reference: ManifestReference, in repository: Repository) -> ImageManifest? { nil }
        func tags(in repository: Repository) -> [String] { [] }
    }

    @Test("The images for ARM64 are looked up too", arguments: [true, false])
    func checksARM64(isMissing: Bool) async throws {
        let (image, arm64) = ("r/a@\(Digest(of: [1]))", "r/a@\(Digest(of: isMissing ? [2] : [1]))")
        var revision = ClusterRevision(namespace: "default", name: "shop")
        revision.osImage = image
        revision.kubernetesImage = image
        revision.arm64OSImage = arm64
        revision.arm64KubernetesImage = arm64
        var catalog = ImageCatalog(registry: OneBlob())
        let found = try await catalog.status(of: revision)
        #expect(found.system.isMissing == isMissing && found.kubernetes.isMissing == isMissing)
    }
}
