import APIServer
import CorbelAPI
import Synchronization
import TestSupport
import Testing

@Suite("Many requests on one connection", .timeLimit(.minutes(3)))
struct ConcurrentRequestTests {
    /// Holds all requests until it is opened, except those to `/ping`.
    private final class Gate: RequestHandler {
        private struct State {
            var isOpen = false
            var waiting: [CheckedContinuation<Void, Never>] = []
        }

        private let state = Mutex(State())

        var waitingCount: Int { state.withLock { $0.waiting.count } }

        func handle(_ request: APIRequest) async -> APIResponse {
            if request.path == "/ping" { return .document(.init(status: 200, body: [])) }
            await withCheckedContinuation { continuation in
                let isOpen = state.withLock { state in
                    if !state.isOpen { state.waiting.append(continuation) }
                    return state.isOpen
                }
                if isOpen { continuation.resume() }
            }
            return .document(.init(status: 200, body: []))
        }

        func open() {
            let waiting = state.withLock { state in
                defer { state = State(isOpen: true) }
                return state.waiting
            }
            for continuation in waiting { continuation.resume() }
        }
    }

    @Test("Fifty requests are handled at a time, and all of them in the end")
    func handlesFiftyAtATime() async throws {
        let gate = Gate()
        try await RunningServer.with(gate) { server in
            // The server only stops once it has responded, however the test ends.
            defer { gate.open() }
            // curl would spread more than a hundred requests over several connections.
            async let responses = server.curl(
                "/[1-90]", ["--http2", "--parallel", "--parallel-max", "90", "--write-out", "%{stderr}%{http_code} "])
            try await until { gate.waitingCount >= 50 }
            // Once two later requests have completed, all ninety have arrived.
            for _ in 0..<2 { _ = try await server.curl("/ping", ["--http2"]) }
            #expect(gate.waitingCount == 50)
            gate.open()
            #expect(try await responses.errors.split(separator: " ").filter { $0 == "200" }.count == 90)
        }
    }
}
