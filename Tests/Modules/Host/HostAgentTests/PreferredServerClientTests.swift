import CorbelAPI
import Effects
import EffectsLinux
import Synchronization
import TestSupport
import Testing

@testable import SiteServices

@Suite("The client of the leader's lease", .timeLimit(.minutes(1)))
struct PreferredServerClientTests {
    @Test("It gives up on a server that is no longer ready, and returns to it as soon as it is preferred again")
    func followsPreference() async throws {
        let servers = ["192.0.2.1", "192.0.2.2"].map { SocketEndpoint(host: $0, port: 6443) }
        let backends = Mutex(servers)
        let http = ScriptedHTTPClient { request in
            if request.url.hasSuffix("/hangs") {
                backends.withLock { $0 = [servers[1]] }
                await Signal().wait()
            }
            return HTTPResponse(status: 200)
        }
        let client = PreferredServerClient(client: http, time: SystemClock()) { backends.withLock { $0 } }
        func get(_ path: String) async throws {
            _ = try await client.send(HTTPRequest("GET", PreferredServerClient.origin + path), limit: 1)
        }
        await #expect(throws: StatusError.self) { try await get("/hangs") }
        try await get("/lease")
        backends.withLock { $0 = servers }
        try await get("/lease")
        #expect(http.calls.dropFirst().map(\.url) == ["https://192.0.2.2:6443/lease", "https://192.0.2.1:6443/lease"])
    }
}
