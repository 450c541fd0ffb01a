import CCompression
import CorbelAPI

/// Compresses bytes relative to others that both sides have, as `zstd --patch-from` does.
enum Zstandard {
    private static let level: Int32 = 15
    /// Matches reach back 128 MiB, which is the most that a decoder accepts by default.
    private static let windowLog: Int32 = 27

    static func compress(_ bytes: [UInt8], given reference: [UInt8]) throws -> [UInt8] {
        guard let context = ZSTD_createCCtx() else { throw outOfMemory }
        defer { ZSTD_freeCCtx(context) }
        try check(ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level))
        try check(ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, windowLog))
        try check(ZSTD_CCtx_setParameter(context, ZSTD_c_enableLongDistanceMatching, 1))
        return try reference.withUnsafeBytes { prefix in
            try check(ZSTD_CCtx_refPrefix(context, prefix.baseAddress, prefix.count))
            return try Array(unsafeUninitializedCapacity: ZSTD_compressBound(bytes.count)) { frame, count in
                count = try check(ZSTD_compress2(context, frame.baseAddress, frame.count, bytes, bytes.count))
            }
        }
    }

    /// - Throws: `notAcceptable` if the frame is damaged, or yields more than `limit` bytes.
    static func decompress(_ frame: [UInt8], given reference: [UInt8], limit: Int) throws -> [UInt8] {
        // The values for an unknown size and for an error are above any limit.
        let size = ZSTD_getFrameContentSize(frame, frame.count)
        guard size <= UInt64(limit) else { throw StatusError(.notAcceptable, "the frame has no valid size") }
        guard let context = ZSTD_createDCtx() else { throw outOfMemory }
        defer { ZSTD_freeDCtx(context) }
        return try reference.withUnsafeBytes { prefix in
            try check(ZSTD_DCtx_refPrefix(context, prefix.baseAddress, prefix.count))
            return try Array(unsafeUninitializedCapacity: Int(size)) { bytes, count in
                count = try check(ZSTD_decompressDCtx(context, bytes.baseAddress, Int(size), frame, frame.count))
            }
        }
    }

    private static let outOfMemory = StatusError(.internalError, "zstd has no memory")

    @discardableResult
    private static func check(_ result: Int) throws -> Int {
        guard ZSTD_isError(result) != 0 else { return result }
        throw StatusError(.notAcceptable, "zstd: \(String(cString: ZSTD_getErrorName(result)))")
    }
}
