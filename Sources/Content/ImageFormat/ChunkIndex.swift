import Digests

/// The chunks of an image's file system, in order.
///
/// An entry is encoded as the chunk's size (4 bytes, big-endian) and the first 16 bytes of its SHA-256. That suffices
/// to find a chunk; whether an image is right is decided by its whole digest.
struct ChunkIndex: Sendable, Hashable {
    struct Chunk: Sendable, Hashable {
        /// Identifies a chunk by its content.
        struct ID: Sendable, Hashable {
            fileprivate let high: UInt64
            fileprivate let low: UInt64

            init(of bytes: [UInt8]) { self.init(hash: SHA256Digest.bytes(of: bytes)[...]) }

            fileprivate init(hash: ArraySlice<UInt8>) {
                high = hash.prefix(8).bigEndianValue
                low = hash.dropFirst(8).prefix(8).bigEndianValue
            }
        }

        let id: ID
        /// The offsets of its bytes in the image.
        let range: Range<Int64>
    }

    /// The largest size of a chunk in bytes.
    static let chunkLimit = 256 << 10
    /// The largest size of an encoded index in bytes: enough for an image of several GiB.
    static let sizeLimit = 16 << 20
    private static let entrySize = 20

    private(set) var chunks: [Chunk] = []

    init() {}

    /// Returns `nil` unless the first entries of `encoded` are those of exactly `byteCount` bytes.
    init?(encoded: [UInt8], covering byteCount: Int64) {
        var rest = encoded[...]
        while end < byteCount {
            let size = rest.prefix(4).bigEndianValue
            guard rest.count >= Self.entrySize, size > 0, size <= UInt64(Self.chunkLimit) else { return nil }
            chunks.append(Chunk(id: Chunk.ID(hash: rest.dropFirst(4)), range: end..<end + Int64(size)))
            rest = rest.dropFirst(Self.entrySize)
        }
        guard end == byteCount else { return nil }
    }

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for chunk in chunks {
            withUnsafeBytes(of: UInt32(chunk.range.count).bigEndian) { bytes += $0 }
            withUnsafeBytes(of: chunk.id.high.bigEndian) { bytes += $0 }
            withUnsafeBytes(of: chunk.id.low.bigEndian) { bytes += $0 }
        }
        return bytes
    }

    /// The offset at which the last chunk ends, and the trailer starts.
    var end: Int64 { chunks.last?.range.upperBound ?? 0 }

    /// Returns whether a range of the image consists of whole chunks, and `bytes` are those.
    func verifies(_ bytes: ArraySlice<UInt8>, at range: Range<Int64>) -> Bool {
        var rest = bytes
        for chunk in chunks.drop(while: { $0.range.lowerBound < range.lowerBound }) where chunk.range.overlaps(range) {
            guard chunk.range.lowerBound == range.upperBound - Int64(rest.count),
                Chunk.ID(of: Array(rest.prefix(chunk.range.count))) == chunk.id
            else { return false }
            rest = rest.dropFirst(chunk.range.count)
        }
        return rest.isEmpty
    }

    mutating func append(_ bytes: [UInt8]) {
        chunks.append(Chunk(id: Chunk.ID(of: bytes), range: end..<end + Int64(bytes.count)))
    }
}

extension ArraySlice<UInt8> {
    var bigEndianValue: UInt64 { reduce(0) { $0 << 8 | UInt64($1) } }
}
