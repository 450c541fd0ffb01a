import CorbelAPI
import HummingbirdCore
import NIOCore

/// The body of an HTTP/1.1 request that its handler reads. The connection is not read in between.
// Safe because only the request's handler calls `next()`, and awaits each chunk before it requests the next.
final class HTTP1StreamedBody: @unchecked Sendable {
    private var iterator: RequestBody.AsyncIterator

    init(_ body: RequestBody) { iterator = body.makeAsyncIterator() }

    /// Returns the next chunk; `nil` at the end.
    func next() async throws -> [UInt8]? {
        var chunk: [UInt8] = []
        do {
            while chunk.count < RequestHead.streamedChunkSize, let bytes = try await iterator.next() {
                if chunk.isEmpty { chunk.reserveCapacity(RequestHead.streamedChunkSize + (64 << 10)) }
                bytes.withUnsafeReadableBytes { chunk.append(contentsOf: $0) }
            }
        } catch {
            throw StatusError.bodyInterrupted
        }
        return chunk.isEmpty ? nil : chunk
    }
}
