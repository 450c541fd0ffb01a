import CorbelAPI
import Effects
import Glibc
import KubeClient
import TestSupport
import Testing

@Suite("corbel serve --log-format json", .timeLimit(.minutes(4)))
struct LogFormatTests {
    private func records(_ log: String) throws -> [JSONValue] {
        try log.split(separator: "\n").map { try JSONValue(parsing: String($0)) }
    }

    @Test("Every line is a JSON object, including the address of the hub")
    func logsEveryLineAsJSON() async throws {
        try await ScratchDirectory.with { directory in
            let ended = try await ServeProcess.run(in: directory + "/data", options: ["--log-format", "json"]) {
                _ = try await $0.client().document("/version")
                $0.send(SIGTERM)
            }
            let logged = try records(Corbel.CommandOutput(ended).errors)
            let serving = try #require(logged.first { $0["message"] == "serving" })
            #expect(serving["url"]?.stringValue?.hasPrefix("https://127.0.0.1:") == true)
            #expect(ended.termination == .exited(0))
        }
    }

    @Test("The error that ends the hub is a JSON object too")
    func logsFatalErrorAsJSON() async throws {
        try await ScratchDirectory.with { directory in
            let result = try await Corbel.run(
                ["serve", "--data-dir", "data", "--listen", "192.0.2.1:0", "--log-format", "json"], in: directory)
            let last = try #require(try records(result.errors).last)
            #expect(last["level"] == "critical")
            #expect(last["error"]?.stringValue?.contains("not an address of this machine") == true)
            #expect(result.termination == .exited(1))
        }
    }
}
