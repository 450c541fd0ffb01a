public import Effects
import Synchronization

/// Sends nothing: records each request, and returns the test's response to it.
public final class ScriptedHTTPClient: HTTPClient {
    private let respond: @Sendable (HTTPRequest) async throws -> HTTPResponse
    private let state = Mutex<[HTTPRequest]>([])

    public init(_ respond: @escaping @Sendable (HTTPRequest) async throws -> HTTPResponse) { self.respond = respond }

    public var calls: [HTTPRequest] { state.withLock { $0 } }

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        state.withLock { $0.append(request) }
        return try await respond(request)
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream {
        let response = try await send(request, limit: .max)
        let body = AsyncThrowingStream<[UInt8], any Error> { continuation in
            continuation.yield(response.body)
            continuation.finish()
        }
        return HTTPStream(status: response.status, headers: response.headers, body: body)
    }
}
