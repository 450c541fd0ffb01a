import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import OCI
import PKI
import Synchronization
import TestSupport
import Testing

@testable import ImageFormat

@Suite("Image files")
struct ImageFileTests {
    private static let header = ImageHeader(kind: .system, name: "shop", version: "1.0.0")
    private static let key = Signer()
    private static let inventory = ImageInventory(json: ["containerd": "2.1.9"])

    /// Returns an image with one chunk of 10,000 bytes for each number.
    private func sealed(_ blocks: [UInt8]) async throws -> [UInt8] {
        try await ScratchDirectory.with { directory in
            let (path, files) = (directory + "/image", LinuxFiles())
            let content: [UInt8] = blocks.flatMap { [0x78, 0x9C] + [UInt8](repeating: $0, count: 9998) }
            try await files.writeDurably(path, content, mode: 0o600)
            let digest = try await ImageFile.seal(
                at: path, header: Self.header, inventory: Self.inventory, key: Self.key, files: files)
            let bytes = try await files.read(path, limit: 1 << 20)
            #expect(digest == Digest(of: bytes) && bytes.starts(with: content) && bytes.count % 4096 == 0)
            return bytes
        }
    }

    private func check(_ bytes: [UInt8]) async throws -> ImageHeader? {
        let image = try await ImageFile(ImageBytes(bytes))
        try image?.verify(trusting: [try Signer().verifier, try Self.key.verifier])
        try await image?.verifyContent()
        return image?.header
    }

    @Test("The inventory is read from the trailer, and a size beyond it is refused")
    func readsInventory() async throws {
        var bytes = try await sealed([1, 2])
        #expect(try await ImageFile(ImageBytes(bytes))?.inventory() == Self.inventory)
        let place = bytes.count - 1024..<bytes.count - 80
        var header = try JSONValue(parsing: Array(bytes[place]))
        for size: Int64 in [-1, 10_000, .max, .min] {
            header["inventoryBytes"] = JSONValue(size)
            bytes[place] = (header.encoded + [UInt8](repeating: 0x20, count: place.count)).prefix(place.count)
            let image = try await ImageFile(ImageBytes(bytes))
            await #expect(throws: StatusError.self) { try await image?.inventory() }
        }
    }

    @Test("A summary names the signer only of a header that has not been changed")
    func summarizes() async throws {
        var bytes = try await sealed([1, 2])
        let sound = try await ImageSummary(of: ImageBytes(bytes))
        #expect(try sound.signer == Self.key.verifier.keyID && sound.header == Self.header && sound.damage == nil)
        bytes[bytes.count - 80] ^= 1
        let changed = try await ImageSummary(of: ImageBytes(bytes))
        #expect(changed.signer == nil && changed.damage?.contains("signature is wrong") == true)
    }

    @Test(
        "The signature covers every part of the file",
        arguments: [
            (5, "its file system has the digest"), (20_006, "its index does not match"),
            (-1025, "its index does not match"), (-1024, "its header is malformed"), (-81, "its header is malformed"),
            (-80, "signature is wrong"),
        ])
    func detectsChange(offset: Int, message: String) async throws {
        var bytes = try await sealed([1, 2])
        #expect(try await check(bytes) == Self.header)
        bytes[(bytes.count + offset) % bytes.count] ^= 1
        let changed = bytes
        let error = await #expect(throws: StatusError.self) { try await check(changed) }
        #expect(error?.message.contains(message) == true, "\(String(describing: error))")
    }

    @Test(
        "A header that was edited is refused, whatever size it claims",
        arguments: [
            ("version", "2.0.0", "signature is wrong"), ("signer", .null, "is not signed"),
            ("kind", "firmware", "malformed"), ("fileSystemBytes", -1, "malformed"),
            ("fileSystemBytes", .integer(.max), "malformed"), ("fileSystemBytes", .integer(.min), "malformed"),
        ] as [(String, JSONValue, String)])
    func refusesEditedHeader(field: String, value: JSONValue, message: String) async throws {
        var bytes = try await sealed([1])
        let start = bytes.count - ImageFile.footerSize
        var json = try JSONValue(parsing: Array(bytes[start..<start + ImageFile.headerSize]))
        json[field] = value
        let padded = (json.encoded + [UInt8](repeating: 32, count: 1024)).prefix(ImageFile.headerSize)
        bytes.replaceSubrange(start..<start + padded.count, with: padded)
        let changed = bytes
        let error = await #expect(throws: StatusError.self) { try await check(changed) }
        #expect(error?.message.contains(message) == true, "\(String(describing: error))")
    }

    @Test("An index has to cover the file system exactly, with chunks of a bounded size")
    func boundsIndex() {
        func entry(_ size: UInt32) -> [UInt8] {
            withUnsafeBytes(of: size.bigEndian) { Array($0) } + [UInt8](repeating: 7, count: 16)
        }
        #expect(ChunkIndex(encoded: entry(4) + entry(6) + [0], covering: 10)?.chunks.map(\.range) == [0..<4, 4..<10])
        let invalid: [[UInt8]] = [[], entry(4), entry(11), entry(0) + entry(10), Array(entry(10).dropLast())]
        for encoded in invalid { #expect(ChunkIndex(encoded: encoded, covering: 10) == nil) }
        #expect(ChunkIndex(encoded: entry(1 << 30), covering: 1 << 30) == nil)
    }

    @Test(
        "A delta fetches what its seed lacks or has damaged, joins ranges that are close, and starts at any offset",
        arguments: [
            (0, nil, [0..<30_000, 60_000..<70_000]), (25_000, nil, [25_000..<30_000, 60_000..<70_000]),
            (45_000, nil, [60_000..<70_000]), (80_010, nil, []),
            (45_000, 35_000, [45_000..<60_000, 60_000..<70_000]),
        ] as [(Int, Int?, [Range<Int64>])])
    func assembles(offset: Int, damage: Int?, expected: [Range<Int64>]) async throws {
        var old = try await sealed([1, 2, 3, 4, 5, 6])
        if let damage { old[damage] ^= 1 }
        let new = try await sealed([11, 1, 12, 2, 3, 4, 13, 6])
        let image = try #require(try await ImageFile(ImageBytes(new)))
        let delta = try await ImageDelta(to: image, from: [ImageBytes([1, 2, 3]), ImageBytes(old)])
        #expect(delta.fetchedBytes == Int64(new.count - 40_000))
        let requests = Mutex<[Range<Int64>]>([])
        let stream = delta.bytes(from: Int64(offset)) { range in
            requests.withLock { $0.append(range) }
            let bytes = try await image.bytes.read(range)
            return ByteStream(unfolding: { bytes }).limited(to: bytes.count)
        }
        var assembled: [UInt8] = []
        for try await chunk in stream { assembled += chunk }
        #expect(Digest(of: assembled) == Digest(of: Array(new[offset...])))
        #expect(requests.withLock { $0 } == expected)
    }
}

extension ImageBytes {
    init(_ bytes: [UInt8]) {
        self.init(size: Int64(bytes.count)) { Array(bytes[Int($0.lowerBound)..<Int($0.upperBound)]) }
    }
}
