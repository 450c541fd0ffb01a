import CorbelAPI
import Effects
import Synchronization

/// Gives every request the response that a fuzzer has made, and is a clock whose sleeps take no time.
final class HostileServer: HTTPClient, TimeSource {
    /// More requests than the longest list of any client has pages.
    private static let requestLimit = 5000

    private let response: HTTPResponse
    private let state = Mutex((requests: 0, uptime: Duration.zero))

    /// - Parameter bytes: The status, a header in each further line, an empty line, and the body, in which `$`
    ///   stands for the number of the request.
    init(_ bytes: [UInt8]) {
        let parts = bytes.split(separator: [0x0A, 0x0A], maxSplits: 1, omittingEmptySubsequences: false)
        let lines = String(repairing: parts.first ?? []).split(separator: "\n")
        let headers = lines.dropFirst().map {
            HTTPRequest.Header(String($0.prefix { $0 != ":" }), String($0.drop { $0 != ":" }.dropFirst(2)))
        }
        response = HTTPResponse(
            status: Int(lines.first?.prefix(3) ?? "") ?? 200, headers: headers, body: Array(parts.last ?? []))
    }

    func send(_ request: HTTPRequest, limit: Int) throws -> HTTPResponse {
        let number = state.withLock { state in
            state.requests += 1
            precondition(state.requests <= Self.requestLimit, "the client never stops requesting \(request.url)")
            return state.requests
        }
        let body = response.body.flatMap { $0 == UInt8(ascii: "$") ? Array("\(number)".utf8) : [$0] }
        return HTTPResponse(status: response.status, headers: response.headers, body: body)
    }

    func open(_ request: HTTPRequest) throws -> HTTPStream {
        let response = try send(request, limit: .max)
        let body = AsyncThrowingStream<[UInt8], any Error> {
            $0.yield(response.body)
            $0.finish()
        }
        return HTTPStream(status: response.status, headers: response.headers, body: body)
    }

    var now: Timestamp { Timestamp(seconds: 1_800_000_000) + uptime }
    var uptime: Duration { state.withLock { $0.uptime } }
    func sleep(for duration: Duration) { state.withLock { $0.uptime += duration } }
}
