import APIServer
import CorbelAPI
import TestSupport
import Synchronization
import Testing

@Suite("Many requests on one connection", .timeLimit(.minutes(3)))
struct AnswerLimitTests {
    /// Holds all requests until it is opened, except those to `/knock`.
    private final class Gate: RequestHandler {
        private struct State {
            var isOpen = false
            var waiting: [CheckedContinuation<Void, Never>] = []
        }

        private let state = Mutex(State())

        var waitingCount: Int { state.withLock { $0.waiting.count } }

        func handle(_ request: APIRequest) async -> APIResponse {
            if request.path == "/knock" { return .document(.init(status: 200, body: [])) }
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
    func limit() async throws {
        let gate = Gate()
        try await RunningFront.with(gate) { front in
            // The server only stops once it has answered, however the test ends.
            defer { gate.open() }
            // curl would spread more than a hundred requests over several connections.
            async let answers = front.curl(
                "/[1-90]", ["--http2", "--parallel", "--parallel-max", "90", "--write-out", "%{stderr}%{http_code} "])
            try await until { gate.waitingCount >= 50 }
            // Once two later requests have been answered, all ninety have arrived.
            for _ in 0..<2 { _ = try await front.curl("/knock", ["--http2"]) }
            #expect(gate.waitingCount == 50)
            gate.open()
            #expect(try await answers.errors.split(separator: " ").filter { $0 == "200" }.count == 90)
        }
    }
}
