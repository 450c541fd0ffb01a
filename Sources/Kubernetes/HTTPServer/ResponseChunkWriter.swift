import APIServer
import CorbelAPI
import NIOCore

/// The destination of a response body that is generated while it is sent, at the pace of the client.
protocol ResponseChunkWriter: LineWriter {
    /// Returns once the transport has accepted the piece.
    func write(_ piece: ByteBuffer) async throws
}

/// The most bytes passed to the transport at a time. Between pieces, the writer waits for the client.
private let pieceLimit = 128 << 10

extension APIResponse.Document {
    /// Whether the body is short enough for the transport to take it all at once.
    var isOnePiece: Bool { body.count <= pieceLimit }
}

extension ResponseChunkWriter {
    func write(_ lines: [[UInt8]]) async throws {
        var text = ByteBuffer()
        text.reserveCapacity(lines.reduce(0) { $0 + $1.count })
        for line in lines { text.writeBytes(line) }
        while let piece = text.readSlice(length: min(text.readableBytes, pieceLimit)), piece.readableBytes > 0 {
            try await write(piece)
        }
    }
}

extension APIResponse {
    /// Sends the body, which a stream or content generates meanwhile.
    func sendBody(to writer: some ResponseChunkWriter) async throws {
        switch self {
        case .document(let document):
            var rest = document.body[...]
            while !rest.isEmpty {
                try await writer.write(ByteBuffer(bytes: rest.prefix(pieceLimit)))
                rest = rest.dropFirst(pieceLimit)
            }
        case .stream(_, let produce):
            do {
                try await produce(writer)
            } catch is CancellationError {
                // The stream was ended on purpose, as watches are: the client has all of it.
                return
            }
        case .content(let content): try await content.send(to: writer)
        }
    }
}

extension APIResponse.Content {
    /// Sends the content piece by piece, so that memory holds at most one piece for each client.
    fileprivate func send(to writer: some ResponseChunkWriter) async throws {
        var offset: Int64 = 0
        while offset < length {
            try Task.checkCancellation()
            let piece = try await read(offset).prefix(Int(length - offset))
            // The client notices that the response is shorter than announced.
            guard !piece.isEmpty else { throw StatusError(.internalError, "the content is shorter than announced") }
            offset += Int64(piece.count)
            try await writer.write(ByteBuffer(bytes: piece))
        }
    }
}
