import CCompression
import CorbelAPI

/// A gzip file (RFC 1952) of many small members, each with its size in an extra field. Any gzip reads it as one stream.
/// Corbel expands one member at a time, so no archive can fill the memory or the disk.
enum GzipBlocks {
    /// The most bytes that a member expands to.
    static let blockSize = 4 << 20
    /// A header without a name and a time, up to the value of its extra field `CB`: the size of the rest, in 4 bytes.
    private static let header: [UInt8] = [0x1f, 0x8b, 8, 4, 0, 0, 0, 0, 0, 3, 8, 0, 0x43, 0x42, 4, 0]
    private static let plainHeaderSize = 10
    /// zlib's `windowBits` for a gzip stream with the largest window.
    private static let format: Int32 = 16 + 15
    private static let streamSize = Int32(MemoryLayout<z_stream>.size)

    /// Returns the members with these bytes.
    static func compress(_ bytes: [UInt8]) throws -> [UInt8] {
        var members: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: blockSize) {
            let block = Array(bytes[start...].prefix(blockSize))
            let member = transform(block, limit: block.count + block.count / 8 + 1024) { stream in
                defer { deflateEnd(stream) }
                let status = deflateInit2_(
                    stream, 6, Z_DEFLATED, format, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, streamSize)
                return status == Z_OK ? deflate(stream, Z_FINISH) : status
            }
            guard let rest = member?.dropFirst(plainHeaderSize) else {
                throw StatusError(.internalError, "zlib cannot compress the archive")
            }
            members += header + (0..<4).map { UInt8(truncatingIfNeeded: rest.count >> (8 * $0)) }
            members += rest
        }
        return members
    }

    /// Removes the first member from `bytes`, and returns its content; `nil` if the member is not complete.
    ///
    /// - Throws: `invalid` if the bytes have another format.
    static func expandFirst(of bytes: inout [UInt8]) throws -> [UInt8]? {
        let start = header.count + 4
        guard bytes.count >= start else { return nil }
        let size = bytes[header.count..<start].reversed().reduce(0) { $0 << 8 | Int($1) }
        guard bytes.starts(with: header), size <= 2 * blockSize else {
            throw StatusError(.invalid, "the file is not the archive of a snapshot, or was packed again")
        }
        guard bytes.count >= start + size else { return nil }
        let member = Array(bytes.prefix(start + size))
        bytes.removeFirst(member.count)
        let content = transform(member, limit: blockSize) { stream in
            defer { inflateEnd(stream) }
            let status = inflateInit2_(stream, format, ZLIB_VERSION, streamSize)
            return status == Z_OK ? inflate(stream, Z_FINISH) : status
        }
        guard let content, !content.isEmpty else {
            throw StatusError(.invalid, "the archive is damaged: a block does not expand to 1 to \(blockSize) bytes")
        }
        return content
    }

    /// Returns the output of a zlib stream; `nil` unless `run` ends it with all input used and at most `limit` bytes.
    private static func transform(_ input: [UInt8], limit: Int, run: (z_streamp) -> Int32) -> [UInt8]? {
        var isComplete = false
        let output = [UInt8](unsafeUninitializedCapacity: limit) { output, count in
            input.withUnsafeBufferPointer { input in
                var stream = z_stream()
                stream.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                stream.avail_in = uInt(input.count)
                stream.next_out = output.baseAddress
                stream.avail_out = uInt(limit)
                isComplete = run(&stream) == Z_STREAM_END && stream.avail_in == 0
                count = Int(stream.total_out)
            }
        }
        return isComplete ? output : nil
    }
}
