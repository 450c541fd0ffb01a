import CorbelAPI
public import Effects

/// Passes HTTP requests to a handler in the same process, with the user and the address of another request.
public struct InProcessHTTPClient: HTTPClient {
    /// The start of every URL.
    public static let baseURL = "https://hub.invalid"

    private typealias Producer = @Sendable () async -> Void

    /// How many chunks of a stream may wait for their reader.
    private static let maxBufferedChunks = 1024

    private let handler: any RequestHandler
    private let origin: APIRequest
    private let userAgent: String
    private let producers: AsyncStream<Producer>.Continuation

    /// Runs `body` in the calling task. The watches and other streams that it opens end when it returns.
    public static func with<Value: Sendable>(
        _ handler: any RequestHandler, for origin: APIRequest, userAgent: String,
        _ body: (InProcessHTTPClient) async throws -> Value
    ) async rethrows -> Value {
        let (queue, producers) = AsyncStream.makeStream(of: Producer.self)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                await withDiscardingTaskGroup { running in
                    for await producer in queue { running.addTask { await producer() } }
                }
            }
            return try await body(
                InProcessHTTPClient(handler: handler, origin: origin, userAgent: userAgent, producers: producers))
        }
    }

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await send(request, streaming: nil, limit: limit)
    }

    /// Sends a request whose body the handler reads itself, as the ``APIRequest/streamedBody``.
    public func send(
        _ request: HTTPRequest, streaming body: APIRequest.StreamedBody?, limit: Int
    ) async throws -> HTTPResponse {
        var streamed = try apiRequest(request)
        streamed.streamedBody = body
        let response = await handler.handle(streamed)
        var result = Self.head(of: response)
        guard request.method != "HEAD" else { return result }
        try await Self.read(response) { chunk in
            guard result.body.count + chunk.count <= limit else {
                throw StatusError(.requestEntityTooLarge, "the response is longer than \(limit) bytes")
            }
            result.body += chunk
        }
        return result
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream {
        let response = await handler.handle(try apiRequest(request))
        let head = Self.head(of: response)
        guard case .content(let content) = response else {
            return HTTPStream(status: head.status, headers: head.headers, body: try produce(response))
        }
        // Content is read on demand, so a download can go on after its route has returned.
        let cursor = ContentCursor(content)
        let body = AsyncThrowingStream<[UInt8], any Error>(unfolding: { try await cursor.next() })
        return HTTPStream(status: head.status, headers: head.headers, body: body)
    }

    private func produce(_ response: APIResponse) throws -> AsyncThrowingStream<[UInt8], any Error> {
        let (body, writer) = AsyncThrowingStream.makeStream(
            of: [UInt8].self, throwing: (any Error).self, bufferingPolicy: .bufferingOldest(Self.maxBufferedChunks))
        let result = producers.yield {
            do {
                try await Self.read(response) { chunk in
                    guard case .enqueued = writer.yield(chunk) else {
                        throw StatusError(.serviceUnavailable, "the response was not read in time")
                    }
                }
                writer.finish()
            } catch {
                writer.finish(throwing: error)
            }
        }
        guard case .enqueued = result else { throw CancellationError() }
        return body
    }

    private func apiRequest(_ request: HTTPRequest) throws -> APIRequest {
        guard request.url.hasPrefix(Self.baseURL + "/") else {
            throw StatusError(.serviceUnavailable, "only requests to this hub can be sent")
        }
        let parts = request.url.dropFirst(Self.baseURL.count).split(separator: "?", maxSplits: 1)
        guard let path = PercentEncoding.decode(parts[0], plusIsSpace: false) else { throw StatusError.brokenEscape }
        var result = APIRequest(
            method: request.method, path: path, query: try parts.count == 2 ? FormEncoding.decode(parts[1]) : [],
            userAgent: userAgent, body: request.body, user: origin.user, source: origin.source)
        result.fields = request.headers.map { (name: $0.name.lowercased(), value: $0.value) }
        result.accept = result.header("accept") ?? ""
        result.contentType = result.header("content-type") ?? ""
        result.ifNoneMatch = result.header("if-none-match") ?? ""
        return result
    }

    /// Returns the status and the headers of a response.
    private static func head(of response: APIResponse) -> HTTPResponse {
        let (status, fields): (Int, [(name: String, value: String)])
        switch response {
        case .document(let document):
            let own = [("content-type", document.contentType), ("content-length", "\(document.body.count)")]
            (status, fields) = (document.status, document.fields + own.map { (name: $0, value: $1) })
        case .content(let content):
            let own = [("content-type", content.contentType), ("content-length", "\(content.length)")]
            (status, fields) = (content.status, content.fields + own.map { (name: $0, value: $1) })
        case .stream(let contentType, _): (status, fields) = (200, [(name: "content-type", value: contentType)])
        }
        return HTTPResponse(status: status, headers: fields.map { HTTPRequest.Header($0.name, $0.value) })
    }

    private static func read(_ response: APIResponse, _ receive: @escaping ([UInt8]) throws -> Void) async throws {
        switch response {
        case .document(let document): try receive(document.body)
        case .stream(_, let produce): try await produce(ChunkWriter(receive: receive))
        case .content(let content):
            let cursor = ContentCursor(content)
            while let chunk = try await cursor.next() { try receive(chunk) }
        }
    }
}

private struct ChunkWriter: LineWriter {
    let receive: ([UInt8]) throws -> Void

    func write(_ lines: [[UInt8]]) async throws { try receive(Array(lines.joined())) }

    /// There is no connection to lose: the stream's task is cancelled instead.
    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
}

private actor ContentCursor {
    private let content: APIResponse.Content
    private var offset: Int64 = 0

    init(_ content: APIResponse.Content) { self.content = content }

    func next() async throws -> [UInt8]? {
        guard offset < content.length else { return nil }
        let chunk = Array(try await content.read(offset).prefix(Int(content.length - offset)))
        guard !chunk.isEmpty else { throw StatusError(.internalError, "the content is shorter than announced") }
        offset += Int64(chunk.count)
        return chunk
    }
}
