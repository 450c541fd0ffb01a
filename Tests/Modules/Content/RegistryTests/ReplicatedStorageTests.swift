import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import OCI
import Registry
import ResourceStore
import Storage
import Synchronization
import TestSupport
import Testing

struct ReplicatedStorageTests {
    private final class Site: Sendable {
        let store = MemoryStore()
        let hubs = Mutex<[String: ReplicatedStorage]>([:])

        func add(_ name: String, disk: MemoryFiles = MemoryFiles()) -> (Registry, ReplicatedStorage) {
            let storage = ReplicatedStorage(
                directory: "/registry", store: store, files: disk, time: ManualClock(), random: SystemRandom()
            ) {
                let all = self.hubs.withLock { $0 }
                return all.filter { $0.key != name }.map { $0.value as any BlobPeer }
            }
            hubs.withLock { $0[name] = storage }
            return (Registry(storage: storage, time: ManualClock(), random: SystemRandom()), storage)
        }

        func lose(_ name: String) { hubs.withLock { $0[name] = nil } }
    }

    private let site = Site()
    private let repository = Repository.content(of: "default")
    private let bytes: [UInt8] = [1, 10, 3]

    @Test func contentOutlivesEveryHubThatHadIt() async throws {
        let (first, _) = site.add("first")
        _ = site.add("second")
        let blob = try await first.writeBlob(bytes, as: .bytes, in: repository)
        let manifest = try ImageManifest(artifactType: .bytes, configuration: blob, layers: [blob])
        try await first.writeManifest(manifest, tag: "1", in: repository)
        site.lose("first")
        let (third, storage) = site.add("third")
        #expect(try await third.bytes(ofBlob: blob.digest, in: repository, limit: 3) == bytes)
        try await storage.synchronize()
        site.lose("second")
        #expect(storage.missingBlobs == 0)
        #expect(try await third.bytes(ofBlob: blob.digest, in: repository, limit: 3) == bytes)
        #expect(try await third.manifest(.tag("1"), in: repository)?.digest == manifest.digest)
    }

    @Test func aBlobWithoutASecondCopyIsRefused() async throws {
        let (first, _) = site.add("first")
        _ = site.add("second", disk: MemoryFiles(freeBytes: 0))
        await #expect(throws: StatusError.self) { try await first.writeBlob(bytes, as: .bytes, in: repository) }
        #expect(try await first.size(ofBlob: Digest(of: bytes), in: repository) == nil)
    }

    @Test func uploadsAreListedAndRemovalFreesTheDisk() async throws {
        let (first, storage) = site.add("first")
        let digest = try await first.writeBlob(bytes, as: .bytes, in: repository).digest
        let directory = "blobs/\(repository.project)"
        let chunks = ByteStream {
            $0.yield([1])
            $0.finish()
        }
        try await storage.append(chunks, toUpload: "\(directory)/.1.upload")
        let files = try await storage.files(below: directory)
        #expect(files.map(\.size) == [3, 1])
        for file in files { try await storage.remove(file.key) }
        #expect(try await storage.files(below: directory).isEmpty)
        #expect(try await !storage.hasCopy("\(directory)/\(digest.hexadecimal)"))
    }
}
