import APIServer
import CorbelAPI
import HTML
import Synchronization
import TestSupport
import Testing
import WebUI

@testable import Console

@Suite("Live pages", .timeLimit(.minutes(1)))
struct EventStreamTests {
    /// What a live page shows, whether its session is valid, and the events that its browser has received.
    private final class Tab: LineWriter, Sendable {
        let text = Mutex("first\nline")
        let isSignedIn = Mutex(true)
        let events = Mutex<[String]>([])

        func write(_ lines: [[UInt8]]) async throws {
            events.withLock { $0 += lines.map { String(decoding: $0, as: UTF8.self) } }
        }

        func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
    }

    private let tab = Tab()

    private func console() async throws -> TestConsole {
        let route = Route.page("/") { [tab] _ in
            let text = tab.text.withLock { $0 }
            var page = BasicPage("Live", section: .fleet) { text }
            page.isLive = true
            return page
        }
        return try await TestConsole(
            routes: [route],
            configure: { [tab] services, _ in
                services.userOfToken = { _ in
                    guard tab.isSignedIn.withLock({ $0 }) else { throw StatusError(.unauthorized, "ended") }
                    return TestConsole.admin
                }
            })
    }

    private var request: APIRequest {
        var request = TestConsole.request("GET", "/", cookies: ["__Host-corbel-session=token"])
        request.accept = "text/event-stream"
        return request
    }

    @Test("A page is sent when it has changed, at most once a second, until the session ends")
    func sendsChanges() async throws {
        let console = try await console()
        guard case .stream(_, let produce) = await console.console.handle(request) else {
            Issue.record("no stream")
            return
        }
        async let stream: Void = produce(tab)
        // The sleepers are the timer and the pause after an event.
        #expect(await console.time.waitForSleepers(2))
        tab.text.withLock { $0 = "second" }
        for _ in 0..<3 { console.fleet.replace(EdgeHost.groupKind, with: []) }
        #expect(tab.events.withLock { $0.count } == 1)
        console.time.pass(PageEventStream.pause)
        #expect(await console.time.waitForSleepers(2))
        console.time.pass(PageEventStream.refreshInterval)
        #expect(await console.time.waitForSleepers(2))
        tab.isSignedIn.withLock { $0 = false }
        console.time.pass(PageEventStream.refreshInterval)
        try await stream

        let events = tab.events.withLock { $0 }
        try #require(events.map { $0.dropFirst("event: ".count).prefix(4) } == ["page", "page", "same", "stop"])
        #expect(events[0].contains(#"first\nline"#) && events[1].contains("second"))
        #expect(events[3].contains("Your session has ended"))
    }

    @Test("A user has a limited number of streams, which do not block pages")
    func limitsStreams() async throws {
        let console = try await console()
        let dispatcher = ConsoleDispatcher(console: console.console, api: console.api)
        var streams: [APIResponse] = []
        for _ in 0..<ConsoleDispatcher.streamLimit { streams.append(await dispatcher.handle(request)) }
        #expect(await Reply(reading: dispatcher.handle(request)).status == 429)
        #expect(await Reply(reading: dispatcher.handle(TestConsole.request("GET", "/"))).status == 200)
        streams.removeLast()
        #expect(await Reply(reading: dispatcher.handle(request)).status == 200)
        withExtendedLifetime(streams) {}
    }
}
