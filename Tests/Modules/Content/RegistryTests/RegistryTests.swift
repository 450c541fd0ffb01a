import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import OCI
import Storage
import TestSupport
import Testing

@testable import Registry

@Suite("The registry's storage")
struct RegistryTests {
    private let repository = Repository.content(of: "shop")

    @Test("An interrupted write resumes after a restart, and wrong bytes are discarded")
    func resumesWrite() async throws {
        let (files, bytes) = (MemoryFiles(), Array("0123456789".utf8))
        let blob = Descriptor(mediaType: .bytes, of: bytes)
        func write(_ rest: String, from expected: Int64, failing error: StatusError? = nil) async throws {
            let registry = Registry(directory: "/r", files: files, time: ManualClock(), random: CountedRandom())
            try await registry.writeBlob(blob, in: repository) { offset in
                #expect(offset == expected)
                return ByteStream { continuation in
                    continuation.yield(Array(rest.utf8))
                    continuation.finish(throwing: error)
                }
            }
        }
        for wrong in ["012", "0123456789x", "9876543210"] {
            await #expect(throws: StatusError.self) { try await write(wrong, from: 0) }
            #expect(files.texts.isEmpty)
        }
        await #expect(throws: StatusError.self) { try await write("0123", from: 0, failing: .init(.timeout, "lost")) }
        try await write("456789", from: 4)
        #expect(files.texts["/r/blobs/shop/\(blob.digest.hexadecimal)"] == "0123456789")
    }

    @Test("Collection removes only old blobs that nothing refers to, and abandoned uploads")
    func collectsGarbage() async throws {
        try await ScratchDirectory.with { directory in
            let registry = Registry(
                directory: directory, files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
            func write(_ text: String) async throws -> Descriptor {
                try await registry.writeBlob(Array(text.utf8), as: .bytes, in: repository)
            }
            let (root, layer, unused, again) = try await (
                write("root"), write("layer"), write("unused"), write("again")
            )
            let manifest = try ImageManifest(artifactType: .pack, configuration: layer, layers: [])
            try await registry.writeManifest(manifest, tag: nil, in: try #require(Repository("shop/a/b")))
            let (abandoned, running) = (StorageKey.upload("a", in: repository), StorageKey.upload("b", in: repository))
            try await registry.storage.append(.empty, toUpload: abandoned)
            let age = Command("find", [directory, "-exec", "touch", "--date=2 days ago", "{}", "+"])
            try #require(try await SubprocessRunner().run(age).isSuccess)
            _ = try await (write("again"), write("fresh"))
            try await registry.storage.append(.empty, toUpload: running)
            for isDryRun in [true, false] {
                let garbage = try await registry.collectGarbage(
                    in: "shop", keeping: [root.digest], gracePeriod: .seconds(3600), isDryRun: isDryRun)
                #expect(garbage.map(\.digest) == [unused.digest])
                #expect(try await (registry.size(ofBlob: unused.digest, in: repository) != nil) == isDryRun)
                #expect(try await (registry.storage.size(ofUpload: abandoned) != nil) == isDryRun)
            }
            #expect(try await registry.size(ofBlob: again.digest, in: repository) == 5)
            #expect(try await registry.storage.size(ofUpload: running) == 0)
            #expect(try await registry.removeProject("shop").count == 4)
            #expect(try await registry.projects().isEmpty)
        }
    }

    @Test("The retention of an image starts with its last use, not with its push")
    func retainsImagesAfterUse() async throws {
        try await ScratchDirectory.with { directory in
            let registry = Registry(
                directory: directory, files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
            for tag in ["used", "unused"] {
                let blob = try await registry.writeBlob(Array(tag.utf8), as: .bytes, in: repository)
                let manifest = try ImageManifest(artifactType: .pack, configuration: blob, layers: [])
                try await registry.writeManifest(manifest, tag: tag, in: repository)
            }
            func tags(keeping roots: ContentRoots) async throws -> Set<String> {
                _ = try await registry.collectManifests(
                    in: "shop", keeping: roots, retention: .seconds(86_400), isDryRun: false
                ) { _, _ in false }
                return Set(try await registry.tags(in: repository))
            }
            var roots = ContentRoots()
            roots.tags[.init("used", in: repository)] = "Pack web"
            #expect(try await tags(keeping: roots) == ["used", "unused"])
            let age = Command("find", [directory, "-exec", "touch", "--date=2 days ago", "{}", "+"])
            try #require(try await SubprocessRunner().run(age).isSuccess)
            #expect(try await tags(keeping: roots) == ["used"])
            #expect(try await tags(keeping: ContentRoots()) == ["used"])
        }
    }
}
