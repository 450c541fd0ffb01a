import ContentStore
import CorbelAPI
import OCI
import Synchronization
import TestImages
import Testing

@testable import ImageFormat

@Suite("Patches between images")
struct ImagePatchTests {
    enum Fault: CaseIterable {
        case damagedBase, damagedFrame, missingFrame
    }

    private let update: ImageUpdate
    private let image: ImageFile
    private let delta: ImageDelta
    private var layers: [Descriptor] = []
    private var frames: [Digest: [UInt8]] = [:]

    init() async throws {
        update = try await ImageUpdate()
        image = try #require(try await ImageFile(ImageBytes(update.new)))
        delta = try await ImageDelta(to: image, from: [ImageBytes(update.old)])
        try await PatchBuilder().build(to: image, from: ImageBytes(update.old)) { segment, frame in
            layers.append(segment.layer)
            frames[segment.layer.digest] = frame
        }
    }

    /// Checks the bytes that a host assembles, and returns how many it has fetched as ranges.
    private func assemble(from offset: Int, with patch: ImagePatch) async throws -> Int {
        let fetched = Mutex(0)
        let stream = delta.bytes(from: Int64(offset), patch: patch) { [image] range in
            fetched.withLock { $0 += range.count }
            let bytes = try await image.bytes.read(range)
            return ByteStream(unfolding: { bytes }).limited(to: bytes.count)
        }
        var assembled: [UInt8] = []
        for try await chunk in stream { assembled += chunk }
        #expect(Digest(of: assembled) == Digest(of: Array(update.new[offset...])))
        return fetched.withLock { $0 }
    }

    @Test("A patch finds the old content under another name, and resumes anywhere", arguments: [0, 100_001])
    func replacesChunks(offset: Int) async throws {
        let patch = ImagePatch(layers, from: ImageBytes(update.old), for: delta) { [frames] in frames[$0.digest] ?? [] }
        #expect(delta.fetchedBytes > 300_000 && patch.fetchedBytes < delta.fetchedBytes / 20)
        #expect(try await assemble(from: offset, with: patch) == 0)
    }

    @Test("A host fetches the chunks if the patch does not yield them", arguments: Fault.allCases)
    func fallsBack(fault: Fault) async throws {
        var old = update.old
        if fault == .damagedBase { old[50_000] ^= 1 }
        let patch = ImagePatch(layers, from: ImageBytes(old), for: delta) { [frames] layer in
            guard fault != .missingFrame, let frame = frames[layer.digest] else { throw StatusError(.notFound, "gone") }
            return fault == .damagedFrame ? frame.dropLast(20) : frame
        }
        #expect(try await assemble(from: 0, with: patch) > 300_000)
        #expect(await patch.failure != nil)
    }

    @Test("A host ignores a segment whose ranges are malformed or too large")
    func refusesRanges() throws {
        var layer = try #require(layers.first)
        #expect(PatchSegment(layer) != nil)
        for text in ["a", "5", "-1+4", "0+0", "0+9999999", "0+4000000,9+4000000", "9223372036854775807+1"] {
            layer.annotations["dev.corbel.patch.targets"] = text
            #expect(PatchSegment(layer) == nil, "\(text)")
        }
    }
}
