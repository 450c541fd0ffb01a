import APIServer
import CorbelAPI
import NIOCore

/// The destination of a response body that is generated while it is sent, at the pace of the client.
protocol ResponseChunkWriter: LineWriter {
    /// Returns once the transport has accepted the chunk.
    func write(_ chunk: ByteBuffer) async throws
}

/// The maximum number of bytes passed to the transport at a time. Between chunks, the writer waits for the client.
private let chunkLimit = 128 << 10

extension APIResponse.Document {
    /// Whether the body is short enough to be written as a single chunk.
    var isSingleChunk: Bool { body.count <= chunkLimit }
}

extension ResponseChunkWriter {
    func write(_ lines: [[UInt8]]) async throws {
        var text = ByteBuffer()
        text.reserveCapacity(lines.reduce(0) { $0 + $1.count })
        for line in lines { text.writeBytes(line) }
        while let chunk = text.readSlice(length: min(text.readableBytes, chunkLimit)), chunk.readableBytes > 0 {
            try await write(chunk)
        }
    }
}

extension APIResponse {
    /// Sends the body. Streams and content are generated while they are sent.
    func sendBody(to writer: some ResponseChunkWriter) async throws {
        switch self {
        case .document(let document):
            var remaining = document.body[...]
            while !remaining.isEmpty {
                try await writer.write(ByteBuffer(bytes: remaining.prefix(chunkLimit)))
                remaining = remaining.dropFirst(chunkLimit)
            }
        case .stream(_, let produce):
            do {
                try await produce(writer)
            } catch is CancellationError {
                // Cancellation is how a watch normally ends, so the response is complete.
                return
            }
        case .content(let content): try await content.send(to: writer)
        }
    }
}

extension APIResponse.Content {
    /// Sends the content chunk by chunk, so that memory holds at most one chunk for each client.
    fileprivate func send(to writer: some ResponseChunkWriter) async throws {
        var offset: Int64 = 0
        while offset < length {
            try Task.checkCancellation()
            let chunk = try await read(offset).prefix(Int(length - offset))
            // The client notices that the response is shorter than announced.
            guard !chunk.isEmpty else { throw StatusError(.internalError, "the content is shorter than announced") }
            offset += Int64(chunk.count)
            try await writer.write(chunk.withUnsafeBytes { ByteBuffer(bytes: $0) })
        }
    }
}
