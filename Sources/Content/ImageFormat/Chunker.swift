/// Cuts a file system into chunks at places that depend only on its content, so that unchanged files yield the same
/// chunks wherever they are.
///
/// SquashFS compresses each block by itself, and a change alters all of that block. So the best place for a cut is the
/// start of a block, which the header of its zlib stream shows (RFC 1950). In data that is stored uncompressed, the
/// same two bytes occur by chance, about every 64 KiB. Only the builder cuts: hosts take the chunks from the index.
struct Chunker {
    /// The size in bytes below which a chunk is not worth its entry in the index.
    private static let minimumSize = 1 << 10
    /// How zlib starts a stream at compression level 6.
    static let marker: (UInt8, UInt8) = (0x78, 0x9C)

    private var index = ChunkIndex()
    /// The bytes since the last cut.
    private var pending: [UInt8] = []

    mutating func add(_ bytes: [UInt8]) {
        pending += bytes
        var start = 0
        while let end = endOfChunk(at: start) {
            index.append(Array(pending[start..<end]))
            start = end
        }
        pending.removeFirst(start)
    }

    mutating func finish() -> ChunkIndex {
        if !pending.isEmpty { index.append(pending) }
        pending = []
        return index
    }

    /// Returns `nil` if the end depends on bytes that have yet to come.
    private func endOfChunk(at start: Int) -> Int? {
        let (limit, marker) = (start + ChunkIndex.chunkLimit, Self.marker)
        var end = start + Self.minimumSize
        while end < pending.count {
            if end == limit { return end }
            if pending[end] == marker.0, end + 1 < pending.count, pending[end + 1] == marker.1 { return end }
            end += 1
        }
        return nil
    }
}
