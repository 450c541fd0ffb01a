import CorbelAPI
import Effects
import KubeClient
import TestSupport
import Testing

@testable import CLI

@Suite("Waiting for an object", .timeLimit(.minutes(1)))
struct ObjectWaiterTests {
    @Test("The status line is cleared when the wait ends")
    func clearsStatusLineAfterWait() async throws {
        let time = ManualClock()
        let server = ScriptedHTTPClient { call in
            guard call.url.contains("watch=true") else {
                return HTTPResponse(status: 200, body: Array(#"{"metadata":{"resourceVersion":"5"}}"#.utf8))
            }
            // After a second, the status line is written.
            await time.advance(by: .seconds(1), withSleepers: 1)
            _ = await time.waitForSleepers(1)
            let event = #"{"type":"ADDED","object":{"metadata":{"name":"site"}}}"#
            return HTTPResponse(status: 200, body: Array((event + "\n").utf8))
        }
        let terminal = RecordingTerminal(isTTY: true)
        let waiter = ObjectWaiter(
            client: KubeClient(server: "https://hub", httpClient: server, registry: .hub), time: time,
            progress: ProgressReporter(terminal), timeout: .seconds(60))
        let key = EdgeCluster.key(namespace: "default", name: "site")
        let name: String = try await waiter.wait(for: key) { $0?.name }
        #expect(name == "site")
        #expect(terminal.progress == "… site: waiting for 1s\r\u{1B}[2K")
    }
}
