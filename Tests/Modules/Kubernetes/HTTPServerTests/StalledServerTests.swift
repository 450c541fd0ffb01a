import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Networking
import Testing

@Suite("A server that stops in the middle of a response", .timeLimit(.minutes(1)))
struct StalledServerTests {
    private struct StallingHandler: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            .stream(contentType: "text/plain") { writer in
                try await writer.write([Array("one\n".utf8)])
                // Ends only with the server.
                for await _ in AsyncStream<Never>.makeStream().stream {}
            }
        }
    }

    /// Returns the error of a request to the stalled server.
    private func failure(
        _ body: @escaping @Sendable (TLSHTTPClient, _ url: String) async throws -> Void
    ) async throws -> StatusError? {
        let (errors, continuation) = AsyncStream.makeStream(of: StatusError?.self)
        try await RunningServer.with(StallingHandler()) { server in
            let certificate = try await LinuxFiles().read(server.directory + "/cert.pem", limit: 1 << 16)
            do {
                try await body(try TLSHTTPClient(.init(caBundle: certificate)), "https://localhost:\(server.port)/")
                continuation.yield(nil)
            } catch {
                continuation.yield(error as? StatusError)
            }
            continuation.finish()
        }
        for await error in errors { return error }
        return nil
    }

    @Test("Reading the whole response times out")
    func bufferedReadTimesOut() async throws {
        let error = try await failure { httpClient, url in
            _ = try await httpClient.send(HTTPRequest("GET", url, timeout: .seconds(2)), limit: 1 << 20)
        }
        #expect(error?.reason == .timeout)
    }

    @Test("Reading the response as a stream times out if it has an idle timeout")
    func streamedReadTimesOut() async throws {
        let error = try await failure { httpClient, url in
            for seconds in [2, 8, 20] {
                let stream = try await httpClient.open(HTTPRequest("GET", url, idleTimeout: .seconds(seconds)))
                var text: [UInt8] = []
                do {
                    for try await chunk in stream.body { text += chunk }
                } catch {
                    // On a busy machine, even the first chunk may come too late.
                    if text.isEmpty, seconds < 20 { continue }
                    #expect(String(decoding: text, as: UTF8.self) == "one\n")
                    throw error
                }
            }
        }
        #expect(error?.reason == .timeout)
    }
}
