import APIServer
import CorbelAPI
import Effects
import Logging
import NIOCore
import NIOPosix
import Networking
import Testing

@testable import HTTPServer

@Suite("Limits across all connections", .timeLimit(.minutes(1)))
struct ServerLimitTests {
    /// Responds with the length of the body.
    private struct BodyLengthHandler: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            .document(.init(body: Array("\(request.body.count)".utf8)))
        }
    }

    /// Responds with as many bytes as the path says.
    private struct SizedResponseHandler: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            .document(.init(body: [UInt8](repeating: 0, count: Int(request.path.dropFirst()) ?? 0)))
        }
    }

    private struct AnonymousClients: Authenticator {
        func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo { .anonymous }
    }

    /// Runs a server without TLS while `body` sends requests.
    private static func with(
        _ handler: any RequestHandler = BodyLengthHandler(), memoryBudget: Int = 1 << 20, connectionLimit: Int = 100,
        _ body: (_ url: String) async throws -> Void
    ) async throws {
        var configuration = HTTPServer.Configuration.plaintext(host: "127.0.0.1", port: 0)
        configuration.memoryBudget = memoryBudget
        configuration.connectionLimit = connectionLimit
        let (ports, listening) = AsyncStream.makeStream(of: Int.self)
        let server = try HTTPServer(
            configuration, handler: handler, authenticator: AnonymousClients(), logger: Logger(label: "test"),
            onListening: { listening.yield($0) })
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do { try await server.run() } catch is CancellationError { return }
            }
            for await port in ports {
                try await body("http://127.0.0.1:\(port)/")
                break
            }
            group.cancelAll()
        }
    }

    @Test("A body that exceeds the budget gets 429, and each response releases its request's reservation")
    func rejectsBodyOverBudget() async throws {
        try await Self.with(memoryBudget: 20_000) { url in
            let httpClient = try TLSHTTPClient(.init())
            for (length, status) in [(9000, 200), (9000, 200), (11_000, 429), (9000, 200)] {
                let request = HTTPRequest("POST", url, body: [UInt8](repeating: 0, count: length))
                let response = try await httpClient.send(request, limit: 1 << 10)
                #expect(response.status == status)
                #expect(response.header("retry-after") == (status == 429 ? "1" : nil))
            }
            await httpClient.shutdown()
        }
    }

    @Test("Header fields count towards the budget only if a body follows, so health checks always fit")
    func countsHeadersOnlyWithBody() async throws {
        try await Self.with(memoryBudget: 20_000) { url in
            let httpClient = try TLSHTTPClient(.init())
            let long = HTTPRequest.Header("X-Long", String(repeating: "x", count: 12_000))
            for (method, body, status) in [("POST", [1], 429), ("GET", [], 200)] as [(String, [UInt8], Int)] {
                let response = try await httpClient.send(
                    HTTPRequest(method, url, headers: [long], body: body), limit: 1 << 10)
                #expect(response.status == status)
            }
            await httpClient.shutdown()
        }
    }

    @Test("While a client does not read a long response, only short ones are sent")
    func unreadResponseBlocksLongResponses() async throws {
        try await Self.with(SizedResponseHandler()) { url in
            let httpClient = try TLSHTTPClient(.init())
            func status(_ method: String, _ length: Int) async throws -> Int {
                try await httpClient.send(HTTPRequest(method, url + String(length)), limit: 1 << 20).status
            }
            // Too long for the socket buffers.
            let long = try await httpClient.open(HTTPRequest("GET", url + String(64 << 20)))
            #expect(try await status("GET", 200_000) == 429)
            #expect(try await status("DELETE", 200_000) == 500, "the client must not assume that it can retry")
            #expect(try await status("GET", 1000) == 200)
            var length = 0
            for try await chunk in long.body { length += chunk.count }
            #expect(length == 64 << 20)
            while try await status("GET", 200_000) == 429 { try Task.checkCancellation() }
            await httpClient.shutdown()
        }
    }

    @Test("A connection beyond the limit waits until another one closes")
    func connectionWaitsAtLimit() async throws {
        try await Self.with(connectionLimit: 1) { url in
            let (first, second) = (try TLSHTTPClient(.init()), try TLSHTTPClient(.init()))
            #expect(try await first.send(HTTPRequest("GET", url), limit: 1 << 10).status == 200)
            await #expect(throws: StatusError.self) {
                _ = try await second.send(HTTPRequest("GET", url, timeout: .milliseconds(500)), limit: 1 << 10)
            }
            await first.shutdown()
            #expect(try await second.send(HTTPRequest("GET", url), limit: 1 << 10).status == 200)
            await second.shutdown()
        }
    }

    @Test("A connection counts towards its address until its client presents a certificate, and then towards its user")
    func countsConnectionByAddressThenUser() async throws {
        try await RunningServer.with(BodyLengthHandler(), connectionLimit: 32) { server in
            let url = "https://localhost:\(server.port)/"
            var httpClients: [TLSHTTPClient] = []
            for _ in 0..<2 {
                let httpClient = try await server.clientWithCertificate()
                #expect(try await httpClient.send(HTTPRequest("GET", url), limit: 1 << 10).status == 200)
                httpClients.append(httpClient)
            }
            #expect(try await Self.remainingIdleConnections(of: 16, at: server.port) == 15)
            let third = try await server.clientWithCertificate()
            await #expect(throws: StatusError.self) {
                _ = try await third.send(HTTPRequest("GET", url, timeout: .milliseconds(500)), limit: 1 << 10)
            }
            for httpClient in httpClients + [third] { await httpClient.shutdown() }
        }
    }

    /// Opens connections that send nothing. Returns how many are open when the first is closed.
    private static func remainingIdleConnections(of count: Int, at port: Int) async throws -> Int {
        var channels: [any Channel] = []
        for _ in 0..<count {
            let client = ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            channels.append(try await client.connect(host: "127.0.0.1", port: port).get())
        }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            for channel in channels { group.addTask { try await channel.closeFuture.get() } }
            try await group.next()
            let remaining = channels.count { $0.isActive }
            for channel in channels { channel.close(promise: nil) }
            return remaining
        }
    }
}
