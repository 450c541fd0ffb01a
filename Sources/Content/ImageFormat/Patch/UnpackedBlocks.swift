import CCompression
import CorbelAPI

/// A range of an image with its SquashFS blocks decompressed, in a form that can be packed into the same bytes again.
///
/// It is a sequence of pieces: one byte that tells whether the piece was a zlib stream, its length (4 bytes,
/// big-endian), and its content.
enum UnpackedBlocks {
    /// How much larger than a range its unpacked form may be. Blocks beyond that stay compressed.
    private static let ratioLimit = 12
    /// The block size in ``ImageFile/squashFSOptions``.
    private static let blockSize = 32 << 10
    private static let headerSize = 5

    /// Returns the largest size of the unpacked form of so many bytes.
    static func limit(for byteCount: Int) -> Int { byteCount * (ratioLimit + 2) + 2 * blockSize }

    /// - Parameter isReversible: Whether a stream stays as it is unless ``pack(_:)`` would reproduce it. That takes
    ///   five times as long.
    static func unpack(_ bytes: [UInt8], isReversible: Bool) -> [UInt8] {
        var (pieces, start, position) = ([UInt8](), 0, 0)
        func append(_ content: ArraySlice<UInt8>, isStream: Bool) {
            pieces.append(isStream ? 1 : 0)
            withUnsafeBytes(of: UInt32(content.count).bigEndian) { pieces += $0 }
            pieces += content
        }
        while position + 1 < bytes.count, pieces.count < bytes.count * ratioLimit {
            guard (bytes[position], bytes[position + 1]) == Chunker.marker, let block = inflate(bytes[position...]),
                !isReversible || deflate(block.content[...]).elementsEqual(bytes[position...].prefix(block.length))
            else {
                position += 1
                continue
            }
            if start < position { append(bytes[start..<position], isStream: false) }
            append(block.content[...], isStream: true)
            position += block.length
            start = position
        }
        if start < bytes.count { append(bytes[start...], isStream: false) }
        return pieces
    }

    /// Returns the bytes that were unpacked. With another implementation of zlib, they may differ.
    ///
    /// - Throws: `notAcceptable` if the pieces are malformed.
    static func pack(_ pieces: [UInt8]) throws -> [UInt8] {
        var (bytes, rest) = ([UInt8](), pieces[...])
        while let kind = rest.first {
            let length = Int(rest.dropFirst().prefix(4).bigEndianValue)
            guard rest.count >= headerSize + length else { throw StatusError(.notAcceptable, "a piece is truncated") }
            let content = rest.dropFirst(headerSize).prefix(length)
            bytes += kind == 1 ? deflate(content)[...] : content
            rest = rest.dropFirst(headerSize + length)
        }
        return bytes
    }

    /// Returns the content of the zlib stream with which `bytes` start, and the stream's length.
    private static func inflate(_ bytes: ArraySlice<UInt8>) -> (content: [UInt8], length: Int)? {
        var (length, status) = (uLong(bytes.count), Z_OK)
        let content = [UInt8](unsafeUninitializedCapacity: blockSize) { content, count in
            var size = uLongf(blockSize)
            status = bytes.withUnsafeBufferPointer { uncompress2(content.baseAddress, &size, $0.baseAddress, &length) }
            count = status == Z_OK ? Int(size) : 0
        }
        return status == Z_OK ? (content, Int(length)) : nil
    }

    /// Compresses a block as `mksquashfs` does.
    private static func deflate(_ content: ArraySlice<UInt8>) -> [UInt8] {
        Array(unsafeUninitializedCapacity: Int(compressBound(uLong(content.count)))) { stream, count in
            var size = uLongf(stream.count)
            let status = content.withUnsafeBufferPointer {
                compress2(stream.baseAddress, &size, $0.baseAddress, uLong($0.count), 6)
            }
            count = status == Z_OK ? Int(size) : 0
        }
    }
}
