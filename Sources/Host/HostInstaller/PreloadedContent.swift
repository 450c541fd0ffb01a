import Bundles
import ContentDistribution
public import Effects
import HostStorage
import OCI
import Registry

/// The images that an installer has put into a host's cache. No plan names them before the host has joined a cluster,
/// so a marker keeps the cache from being collected until then.
public struct PreloadedContent: Sendable {
    let dataDirectory: String
    let files: any FileStore

    public init(dataDirectory: String, files: any FileStore) {
        self.dataDirectory = dataDirectory
        self.files = files
    }

    private var marker: String { "\(dataDirectory)/content-is-preloaded" }

    /// Copies the images of a bundle, each verified by its digest.
    func load(
        bundle path: String, time: any TimeSource, random: any RandomSource, progress: (ImageReference) -> Void
    ) async throws {
        let registry = Registry(
            directory: StateFile.content.path(in: dataDirectory), files: files, time: time, random: random)
        try await AirGapBundle(path: path, files: files, verifier: nil).copyImages(
            to: ImageMirror(store: registry, project: ContentItem.Area.images.rawValue),
            imageFilesTo: ContentItem.Area.systems.repository, progress: progress)
        try await files.writeDurably(marker, [], mode: 0o600)
    }

    /// Whether the whole cache has to be kept. Once the host has joined a cluster, it never has to again.
    public func isKept(hasJoined: Bool) async throws -> Bool {
        guard try await files.exists(marker) else { return false }
        if hasJoined { try await files.remove(marker) }
        return !hasJoined
    }
}
