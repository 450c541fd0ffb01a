import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HostStateMachine
import ImageFormat
import OCI
import Registry
import Synchronization
import TestImages
import TestSupport
import Testing

@testable import ContentDistribution
@testable import HostAgent

@Suite("Operating OS images", .timeLimit(.minutes(2)))
struct ImageDownloaderTests {
    private static let image = "an operating system"
    private static let digest = Digest(of: Array(image.utf8))
    private static let repository = ContentItem.Area.systems.repository

    private func withImageAtHub(_ body: (ContentSite) async throws -> Void) async throws {
        try await ContentSite.with(serving: []) { site in
            _ = try await site.hub.add(Self.image)
            try await body(site)
        }
    }

    private func download(at site: ContentSite) async throws {
        let images = ImageDownloader(cache: site["w"], effects: try TestHost().effects)
        try await images.download("os:1", digest: "\(Self.digest)") { _ in }
        let bytes = try await site["w"].registry.bytes(ofBlob: Self.digest, in: Self.repository, limit: 100)
        #expect(bytes == Array(Self.image.utf8))
    }

    private func overwrite(in directory: String, of site: ContentSite, with text: String) async throws {
        let path = "\(site.directory)/\(directory)/\(Self.digest.hexadecimal)"
        try await LinuxFiles().writeInPlace(path, Array(text.utf8))
    }

    @Test("An image on the disk is downloaded again only if it is corrupt", arguments: [image, "an operatimg system"])
    func redownloadsOnlyCorruptImage(present: String) async throws {
        try await withImageAtHub { site in
            try await download(at: site)
            try await overwrite(in: "w/blobs/systems", of: site, with: present)
            try await download(at: site)
            #expect(site.hub.sent.count == (present == Self.image ? 1 : 2))
        }
    }

    @Test("A host that has an older image gets the newer one from the hub's patch, and keeps no segment")
    func appliesPatch() async throws {
        let update = try await ImageUpdate()
        try await ContentSite.with(serving: []) { site in
            let (hub, host) = (site.hub.registry, site["w"].registry)
            let old = try await host.writeBlob(update.old, as: .bytes, in: Self.repository)
            let new = try await hub.writeBlob(update.new, as: .bytes, in: RecordingHub.content)
            let file = try await ImageFile(
                ImageBytes(blob: new.digest, size: new.size, in: RecordingHub.content, of: hub))
            let base = ImageBytes(blob: old.digest, size: old.size, in: Self.repository, of: host)
            let patches = Repository.patches(to: new.digest, of: "default")
            var layers: [Descriptor] = []
            try await PatchBuilder().build(to: try #require(file), from: base) { segment, frame in
                try await hub.writeBlob(frame, as: .imagePatch, in: patches)
                layers.append(segment.layer)
            }
            let manifest = try ImageManifest(
                artifactType: .imagePatch, configuration: try await site.hub.add("{}"), layers: layers)
            try await hub.writeManifest(manifest, tag: old.digest.hexadecimal, in: patches)

            #expect(try await site["w"].fetch(.blob(new.digest, .systems)))
            #expect(site.hub.ranges.withLock { $0.reduce(0) { $0 + $1.count } } < 20_000)
            #expect(try await host.blobs(in: ContentItem.Area.layers.repository).isEmpty)
        }
    }

    @Test("An image that the disk cannot read back is downloaded again", arguments: [false, true])
    func redownloadsUnreadableImage(isPartial: Bool) async throws {
        try await withImageAtHub { site in
            let name = isPartial ? ".\(Self.digest.hexadecimal).upload" : Self.digest.hexadecimal
            let path = "/var/lib/corbel/content/blobs/systems/\(name)"
            let host = try TestHost(files: [path: Self.image])
            host.files.damage(path, at: 3)
            let images = host.images(hub: site.hub)
            let download: @Sendable () async throws -> Void = {
                if isPartial {
                    await #expect(throws: HostFailure.self) {
                        try await images.download("os:1", digest: "\(Self.digest)") { _ in }
                    }
                }
                try await images.download("os:1", digest: "\(Self.digest)") { _ in }
            }
            try await runTogether([{ await images.cache.run() }, download])
            #expect(site.hub.sent == [Self.digest])
        }
    }

    @Test("An interrupted download resumes at its offset, and its progress includes the bytes on the disk")
    func resumes() async throws {
        try await withImageAtHub { site in
            site.hub.breaksAfter.withLock { $0 = 12 }
            let failure = await #expect(throws: HostFailure.self) { try await download(at: site) }
            #expect(failure?.kind == .network)
            let sources = ContentSources(peers: [], hub: site.hub, project: "default", time: site.time)
            let fetcher = ContentFetcher(
                registry: site["w"].registry, images: site["w"].images, sources: { sources }, room: { 7 })
            let percentages = Mutex<Set<Int>>([])
            let exists = try await fetcher.fetch(.blob(Self.digest, .systems)) { percent in
                _ = percentages.withLock { $0.insert(percent) }
            }
            #expect(exists && percentages.withLock { $0 } == [100])
            #expect(site.hub.reads.withLock { $0.map(\.offset) } == [0, 12])
        }
    }

    @Test("An image with another digest is refused")
    func refusesWrongContent() async throws {
        try await withImageAtHub { site in
            try await overwrite(in: "hub/blobs/default", of: site, with: "an operatimg system")
            let failure = await #expect(throws: HostFailure.self) { try await download(at: site) }
            #expect(failure?.kind == .digestMismatch)
            #expect(try await site["w"].contains(.blob(Self.digest, .systems)) == false)
        }
    }

    @Test("Reading an image stops when the agent shuts down, and counts as cancelled, not as failed")
    func stopsReadingOnShutdown() async throws {
        let files = ["/var/lib/corbel/content/blobs/systems/\(Self.digest.hexadecimal)": Self.image]
        let host = try TestHost(files: files)
        await withTaskGroup(of: Void.self) { group in
            group.cancelAll()
            group.addTask {
                let failure = await #expect(throws: HostFailure.self) {
                    let download = HostAction.Operation.downloadImage(reference: "os:1", digest: "\(Self.digest)")
                    _ = try await host.executor.perform(download) { _ in }
                }
                #expect(failure?.kind == .cancelled)
            }
        }
        #expect(host.files.texts == files)
    }

    @Test("The error for an image that the hub does not have names its digest")
    func namesMissingDigest() async throws {
        try await ContentSite.with(serving: []) { site in
            let error = await #expect(throws: HostFailure.self) { try await download(at: site) }
            #expect(error?.message.contains("the hub has no image \(Self.digest)") == true)
        }
    }

    @Test("An image that does not fit is not downloaded, and its partial file is deleted")
    func rejectsImageThatDoesNotFit() async throws {
        try await withImageAtHub { site in
            site.hub.breaksAfter.withLock { $0 = 12 }
            await #expect(throws: HostFailure.self) { try await download(at: site) }
            site.room.withLock { $0 = 6 }
            let error = await effectError { try await download(at: site) }
            let left = try await LinuxFiles().list("\(site.directory)/w/blobs/systems")
            #expect(error?.code == .noSpace && left.isEmpty)
        }
    }
}
