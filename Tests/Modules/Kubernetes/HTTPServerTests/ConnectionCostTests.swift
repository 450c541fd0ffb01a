import APIServer
import NIOCore
import Testing

@testable import HTTPServer

@Suite("The cost of a connection", .timeLimit(.minutes(1)))
struct ConnectionCostTests {
    private struct NoContentHandler: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse { .document(.init(status: 204, body: [])) }
    }

    @Test("A response without content has only a date", arguments: ["--http2", "--http1.1"])
    func noContentHasOnlyDate(version: String) async throws {
        try await RunningServer.with(NoContentHandler()) { server in
            let head = try await server.curl("/", [version, "--include", "-X", "POST"]).body
            let lines = String(decoding: head, as: UTF8.self).lowercased().split(whereSeparator: \.isNewline)
            let starts = lines.map { String($0.prefix(5)) }
            #expect(starts == ["http/", "date:"])
        }
    }

    @Test("Trimming keeps the message, and discards the pages after a short one", arguments: [1, 4096, 4097])
    func trimsUnusedPages(length: Int) {
        var buffer = ByteBuffer(repeating: 7, count: 256 << 10)
        buffer.moveWriterIndex(to: length)
        var trimmer = BufferTrimmer()
        trimmer.trim(buffer, at: .now())
        let isDiscarded = buffer.withVeryUnsafeBytes { $0[128 << 10] == 0 }
        #expect(buffer == ByteBuffer(repeating: 7, count: length))
        #expect(isDiscarded == (length <= 4096))
    }

    @Test("A client is known by the subject of its certificate", arguments: ["ada", "corbel:host:default:h1"])
    func readsSubject(user: String) throws {
        let peer = try TestCertificates().peer(user)
        #expect(peer.client.name == user)
        #expect(peer.isHost == (user != "ada"))
    }

    @Test(
        "The connection limit leaves a reserve of files",
        arguments: [(256, 128), (1024, 768), (20_000, 18_750), (Int.max, 250_000)] as [(Int, Int)])
    func followsOpenFileLimit(files: Int, connections: Int) {
        #expect(ConnectionLimit.fitting(openFiles: files) == connections)
    }
}
