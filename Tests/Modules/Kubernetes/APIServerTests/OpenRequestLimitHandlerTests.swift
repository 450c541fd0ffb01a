import CorbelAPI
import Testing

@testable import APIServer

@Suite("Limit on open requests")
struct OpenRequestLimitHandlerTests {
    /// Responds to a watch and a list with a stream, a download with content, and everything else with a document.
    private struct Server: RequestHandler {
        static let list = "/api/v1/configmaps"

        func handle(_ request: APIRequest) async -> APIResponse {
            switch request.path {
            case "/watch", Self.list: .stream(contentType: "") { _ in }
            case "/image": .content(.init(contentType: "", length: 1) { _ in [1] })
            default: .document(.init(body: []))
            }
        }
    }

    private let handler = OpenRequestLimitHandler(Server()) { $0.name == "host" ? 2 : 100 }

    private func send(_ path: String, by user: String) async -> APIResponse {
        await handler.handle(APIRequest(method: "GET", path: path, user: UserInfo(name: user, groups: [])))
    }

    private func status(_ response: APIResponse) -> Int {
        if case .document(let document) = response { document.status } else { 200 }
    }

    @Test(
        "Watches and downloads count towards their user's limit until they end, and others until their response",
        arguments: ["/watch", "/image"])
    func streamsCountUntilTheyEnd(long: String) async {
        var responses: [APIResponse] = []
        for path in ["/", "/", "/", long, long, long, "/"] {
            responses.append(await send(path, by: "host"))
        }
        #expect(responses.map(status) == [200, 200, 200, 200, 200, 429, 429])
        #expect(status(await send(long, by: "ada")) == 200)
        responses = []
        #expect(status(await send(long, by: "host")) == 200)
    }

    @Test("A user can receive fewer long lists than other responses, until one of them ends")
    func limitsLongLists() async {
        var lists: [APIResponse] = []
        for _ in 0..<OpenRequestLimitHandler.longListLimit { lists.append(await send(Server.list, by: "ada")) }
        #expect(lists.allSatisfy { status($0) == 200 })
        #expect(status(await send(Server.list, by: "ada")) == 429)
        #expect(status(await send("/watch", by: "ada")) == 200)
        #expect(status(await send(Server.list, by: "bob")) == 200)
        lists.removeLast()
        #expect(status(await send(Server.list, by: "ada")) == 200)
    }
}
