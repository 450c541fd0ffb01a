import ArgumentParser
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import TestSupport
import Testing

@testable import CLI

@Suite("Watching with `corbel get`", .timeLimit(.minutes(1)))
struct GetWatchTests {
    /// Watches an empty list. The server sends these events, ends the watch, and rejects the next one.
    ///
    /// - Parameter closesOutput: Whether standard output is closed after the first result, which ends the command.
    private func watch(
        _ events: String..., format: [String] = [], closesOutput: Bool = false
    ) async throws -> (ScriptedHTTPClient, results: String) {
        let server = ScriptedHTTPClient { call in
            if !call.url.contains("watch=true") {
                return HTTPResponse(status: 200, body: Array(#"{"metadata":{"resourceVersion":"5"}}"#.utf8))
            }
            guard call.url.contains("resourceVersion=5") else { throw StatusError(.forbidden, "already seen") }
            return HTTPResponse(status: 200, body: Array(events.map { $0 + "\n" }.joined().utf8))
        }
        let time = ManualClock()
        let terminal = RecordingTerminal(closesOutput: closesOutput)
        let context = CommandContext(
            environment: [:], directory: "/", files: LinuxFiles(), time: time, random: SystemRandom(),
            terminal: terminal)
        let client = KubeClient(server: "https://hub", httpClient: server, registry: .hub)
        let query = GetQuery(client: client, definition: Namespace.definition, selector: "")
        let command = try await Get.asyncParse(["namespaces", "--watch"] + format)
        async let _ = time.advance(by: .seconds(1))
        if closesOutput {
            try await command.show([query], context)
        } else {
            await #expect(throws: StatusError.self) { try await command.show([query], context) }
        }
        return (server, terminal.results)
    }

    @Test(
        "A watch that the server has ended resumes where it stopped",
        arguments: [[], ["-o", "json"], ["-o", "yaml"]])
    func resumesEndedWatch(format: [String]) async throws {
        let bookmark = #"{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"9"},"rows":[{"cells":[""]}]}}"#
        let (server, results) = try await watch(bookmark, format: format)
        #expect(server.calls.last?.url.contains("resourceVersion=9") == true)
        #expect(results == "")
    }

    @Test("The header is printed once, even if there is no object at first")
    func printsHeaderOnce() async throws {
        let first = #"{"type":"ADDED","object":{"columnDefinitions":[{"name":"Name"}],"rows":[{"cells":["a"]}]}}"#
        let last = #"{"type":"ADDED","object":{"metadata":{"resourceVersion":"9"},"rows":[{"cells":["b"]}]}}"#
        let (_, results) = try await watch(first, last)
        #expect(results == "NAME\na\nb\n")
    }

    @Test("A watch ends when its output is closed, as in `corbel get ec -w | grep -m 1 Healthy`")
    func endsWhenOutputIsClosed() async throws {
        func event(_ name: String) -> String {
            #"{"type":"ADDED","object":{"columnDefinitions":[{"name":"Name"}],"rows":[{"cells":["\#(name)"]}]}}"#
        }
        let (_, results) = try await watch(event("a"), event("b"), closesOutput: true)
        #expect(results == "NAME\na\n")
        let object = #"{"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"6"}}}"#
        let (_, objects) = try await watch(object, object, format: ["-o", "json"], closesOutput: true)
        #expect(objects.count(where: \.isNewline) == 1)
    }
}
