import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import ImageFormat
import OCI
import Registry
import TestSupport
import Testing

@testable import Planning

@Suite("The images of a plan")
struct ImageCatalogTests {
    /// Stores an image with one chunk of 100,000 bytes for each number, and returns a revision with it.
    private func revision(_ blocks: [UInt8], in registry: Registry, _ directory: String) async throws -> ClusterRevision
    {
        let (path, files) = (directory + "/image", LinuxFiles())
        let content: [UInt8] = blocks.flatMap { [0x78, 0x9C] + [UInt8](repeating: $0, count: 99_998) }
        try await files.writeDurably(path, content, mode: 0o600)
        let header = ImageHeader(kind: .system, name: "shop", version: "1.0.0")
        let digest = try await ImageFile.seal(
            at: path, header: header, inventory: ImageInventory(json: [:]), key: nil, files: files)
        _ = try await registry.writeBlob(
            try await files.read(path, limit: 1 << 20), as: .bytes, in: .content(of: "shops"))
        var revision = ClusterRevision(namespace: "shops", name: "any")
        revision.osImage = "shop/os@\(digest)"
        return revision
    }

    @Test("The download is what the previous image lacks, and all of an image whose predecessor is gone")
    func countsMissingChunks() async throws {
        try await ScratchDirectory.with { directory in
            let registry = Registry(
                directory: directory, files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
            let old = try await revision([1, 2, 3, 4, 5], in: registry, directory)
            let new = try await revision([1, 2, 9, 4, 5], in: registry, directory)
            var (catalog, gone) = (ImageCatalog(registry: registry), old)
            gone.osImage = "shop/os@sha256:" + String(repeating: "0", count: 64)
            #expect((1...150_000).contains(try await catalog.status(of: new, after: old).downloadBytes ?? 0))
            #expect(try await catalog.status(of: new, after: gone).downloadBytes ?? 0 > 500_000)
            #expect(try await catalog.status(of: new, after: new).downloadBytes == nil)
        }
    }
}
