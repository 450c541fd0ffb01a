import HubSync
import Testing

@Suite("Backoff between sessions")
struct ReconnectBackoffTests {
    @Test("The pause doubles up to a limit, and starts again after a success")
    func doubles() {
        var backoff = ReconnectBackoff()
        let pauses = (0..<100).map { _ in backoff.next(1).components.seconds }
        #expect(Array(pauses.prefix(6)) == [1, 2, 4, 8, 16, 20])
        #expect(pauses.last == 20)
        backoff.reset()
        let first = backoff.next(0.25)
        #expect(first == .milliseconds(250))
    }

    @Test("A larger fleet spreads its attempts further", arguments: [(3, 1), (15_000, 15), (1_000_000, 60)])
    func spreadsFleet(hosts: Int, seconds: Int) {
        var backoff = ReconnectBackoff()
        backoff.window = ReconnectBackoff.window(forHosts: hosts)
        let first = backoff.next(1)
        #expect(first == .seconds(seconds))
    }
}
