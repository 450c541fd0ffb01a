import CorbelAPI
import NIOCore

/// The body of an HTTP/2 request that its handler reads. The client's window only grows by what the handler has taken.
struct HTTP2StreamedBody {
    /// Receives a chunk, or no bytes at the end.
    typealias Reader = @Sendable (Result<[UInt8], StatusError>) -> Void

    /// The window from the first read on, when the request has been authorized.
    static let window = 4 * RequestHead.streamedChunkSize

    /// Covers the initial window, which the client may fill before it is authenticated.
    let reservation: MemoryBudget.Reservation
    var bytes: [UInt8] = []
    /// The amount of the next window update.
    var credit = HTTP2StreamedBody.window - HTTP2Streams.streamWindow
    /// The handler, while it waits for a chunk.
    var reader: Reader?

    /// - Parameter padding: The bytes of the frame that count towards the window without being data.
    mutating func append(_ data: ByteBuffer, padding: Int) {
        data.withUnsafeReadableBytes { bytes.append(contentsOf: $0) }
        credit += padding
    }

    /// Passes a chunk to the waiting reader, if one is ready.
    mutating func deliver(isComplete: Bool) {
        guard let reader, isComplete || bytes.count >= RequestHead.streamedChunkSize else { return }
        let chunk = bytes
        (self.reader, bytes) = (nil, [])
        if !isComplete { bytes.reserveCapacity(chunk.count) }
        credit += chunk.count
        reader(.success(chunk))
    }
}
