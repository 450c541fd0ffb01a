public import Effects
import Synchronization

/// Sends nothing: records each call, and returns the test's reply to it.
public final class ScriptedHTTPClient: HTTPClient {
    private let answers: @Sendable (HTTPRequest) async throws -> HTTPResponse
    private let state = Mutex<[HTTPRequest]>([])

    public init(_ answers: @escaping @Sendable (HTTPRequest) async throws -> HTTPResponse) { self.answers = answers }

    public var calls: [HTTPRequest] { state.withLock { $0 } }

    public func send(_ call: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        state.withLock { $0.append(call) }
        return try await answers(call)
    }

    public func open(_ call: HTTPRequest) async throws -> HTTPStream {
        let reply = try await send(call, limit: .max)
        let body = AsyncThrowingStream<[UInt8], any Error> { continuation in
            continuation.yield(reply.body)
            continuation.finish()
        }
        return HTTPStream(status: reply.status, headers: reply.headers, body: body)
    }
}
