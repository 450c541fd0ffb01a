import CorbelAPI
import Synchronization
import Testing

@testable import APIServer

/// A handler that responds only when a test releases it, and records the waiting requests.
private final class GatedHandler: RequestHandler {
    private struct State {
        var waiting: [(path: String, continuation: CheckedContinuation<Void, Never>)] = []
        var seen: [String] = []
    }

    private let state = Mutex(State())

    var waiting: [String] { state.withLock { $0.waiting.map(\.path) } }
    var seen: [String] { state.withLock { $0.seen } }

    func handle(_ request: APIRequest) async -> APIResponse {
        await withCheckedContinuation { continuation in
            state.withLock { state in
                state.waiting.append((request.path, continuation))
                state.seen.append(request.path)
            }
        }
        return .document(.init(body: []))
    }

    func releaseOne() { state.withLock { $0.waiting.removeFirst() }.continuation.resume() }
}

@Suite("Concurrency limit", .timeLimit(.minutes(1)))
struct ConcurrencyLimitHandlerTests {
    @Test("A limited number of requests runs at a time, and the others wait in order")
    func limitsConcurrencyInOrder() async {
        let handler = GatedHandler()
        let limit = ConcurrencyLimitHandler(handler, width: 2)
        await withTaskGroup(of: Void.self) { group in
            for count in 1...5 {
                group.addTask { _ = await limit.handle(APIRequest(method: "GET", path: "/\(count)", user: .anonymous)) }
                while handler.seen.count + limit.waitingCount < count { await Task.yield() }
            }
            #expect(handler.waiting == ["/1", "/2"])
            for count in 3...5 {
                handler.releaseOne()
                while handler.seen.count < count { await Task.yield() }
                #expect(handler.waiting == ["/\(count - 1)", "/\(count)"])
            }
            handler.releaseOne()
            handler.releaseOne()
        }
        #expect(handler.seen == ["/1", "/2", "/3", "/4", "/5"])
    }

    @Test("However many requests one user sends, those of others are handled")
    func oneUserDoesNotBlockOthers() async {
        let handler = GatedHandler()
        let limit = ConcurrencyLimitHandler(handler, width: 3, userWidth: 2)
        await withTaskGroup(of: Void.self) { group in
            for (index, name) in ["ada", "ada", "ada", "bob"].enumerated() {
                let user = UserInfo(name: name, groups: [])
                group.addTask {
                    _ = await limit.handle(APIRequest(method: "GET", path: "/\(index)", user: user))
                }
                while handler.seen.count + limit.waitingCount <= index { await Task.yield() }
            }
            #expect(handler.waiting == ["/0", "/1", "/3"])
            for _ in 0..<3 { handler.releaseOne() }
            while handler.seen.count < 4 { await Task.yield() }
            handler.releaseOne()
        }
        #expect(limit.waitingCount == 0)
    }
}
