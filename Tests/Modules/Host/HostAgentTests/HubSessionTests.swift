import Components
import CorbelAPI
import Effects
import HostStateMachine
import HubSync
import ResourceClient
import SiteServices
import Synchronization
import TestSupport
import Testing

@testable import HubConnection

@Suite("A host's session", .timeLimit(.minutes(1)))
struct HubSessionTests {
    private let hub = SessionServer()
    private let time: ManualClock
    private let link: HubLink
    private let session: HubSession

    init() async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        let server = hub
        time = host.time
        link = HubLink(
            host.configuration, files: host.files, time: host.time, httpClient: { _ in server }, logger: host.logger)
        session = host.session(of: link, neighbours: ["192.0.2.12"])
        _ = try await link.register()
    }

    @Test("A host that the hub refuses backs off, and tries no neighbour")
    func backsOff() async {
        hub.fail(with: StatusError(.tooManyRequests, "overloaded"))
        async let _ = session.run()
        for (index, pause) in [500, 1000, 2000].enumerated() {
            await time.advance(by: .milliseconds(pause - 1))
            #expect(hub.requests(to: "/session") == index + 1)
            await time.advance(by: .milliseconds(1))
            #expect(hub.requests(to: "/session") == index + 2)
        }
    }

    @Test("Without a session, a request fails at once, and not with the session's reason")
    func failsFast() async {
        hub.fail(with: StatusError(.notFound, "no such path"))
        async let _ = session.run()
        await time.waitForSleeper()
        let error = await #expect(throws: StatusError.self) { try await link.client().find(TestHost.key) }
        #expect(error?.reason == .serviceUnavailable)
        #expect(hub.requests(to: "/edgehosts/") == 0)
    }

    @Test("A heartbeat that fails ends the session")
    func endsWithHeartbeat() async throws {
        async let _ = session.run()
        await link.session.wait { $0.hostVersion != nil }
        hub.fail(with: StatusError(.timeout, "no response"))
        try await until {
            time.pass(.seconds(1))
            return link.session.value.reachability == .failing("no response")
        }
        #expect(hub.requests(to: "/heartbeat") == 1)
    }

    @Test("A host without a route goes through a neighbour, still reports the failure, and returns without a pause")
    func usesNeighbour() async {
        var error = StatusError(.timeout, "no route")
        error.connectionFailure = .timedOut
        hub.fail(with: error)
        async let _ = session.run()
        await time.waitForSleeper()
        #expect(hub.requests(to: SessionServer.relay) == 0, "one failure may be a restart of the hub")
        time.pass(.milliseconds(500))
        await link.session.wait { $0.hostVersion != nil }
        #expect(link.session.value.reachability == .failing("no route"))
        _ = try? await link.client().get(TestHost.key)
        #expect(hub.requests(to: SessionServer.relay + "/apis/") == 1)
        hub.fail(with: nil)
        // The heartbeat and the probe.
        await time.advance(by: .seconds(20), withSleepers: 2)
        await link.session.wait { $0.reachability == .healthy }
    }
}

/// A hub that greets each session and keeps it open. Requests through a relay never fail.
private final class SessionServer: HTTPClient {
    static let relay = "https://hub.example:\(HubRelay.port)"

    private let failure = Mutex<StatusError?>(nil)
    private let urls = Mutex<[String]>([])

    func fail(with error: StatusError?) { failure.withLock { $0 = error } }

    func requests(to part: String) -> Int { urls.withLock { $0 }.count { $0.contains(part) } }

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        urls.withLock { $0.append(request.url) }
        if let error = failure.withLock({ $0 }), !request.url.hasPrefix(Self.relay) { throw error }
        return HTTPResponse(EdgeHost(namespace: "default", name: TestHost.name).json)
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream {
        _ = try await send(request, limit: 0)
        let (body, continuation) = AsyncThrowingStream<[UInt8], any Error>.makeStream()
        for message in TestHost.greeting() { continuation.yield(message.line) }
        return HTTPStream(status: 200, body: body)
    }
}
