import APIServer
import Effects
import HubSync
import TestSupport
import Testing

@testable import HostRegistration

@Suite("Priority of users over hosts", .timeLimit(.minutes(1)))
struct HostLimitHandlerTests {
    /// Holds the first request until it is released.
    private struct HoldingHandler: RequestHandler {
        let arrival = Signal()
        let release = Signal()

        func handle(_ request: APIRequest) async -> APIResponse {
            if !arrival.isSent {
                arrival.send()
                await release.wait()
            }
            return .document(.init(body: []))
        }
    }

    @Test("A request that its host may have given up is not handled", arguments: [(9, 200), (10, 429)])
    func shedsAfterLongWait(seconds: Int, status: Int) async {
        let (next, clock) = (HoldingHandler(), ManualClock())
        let handler = HostLimitHandler(next, time: clock, width: 1)
        let host = HostIdentity(namespace: "default", name: "h1").user(uid: "u")
        let request = APIRequest(method: "GET", path: "/api/v1/secrets", user: host)
        async let held = handler.handle(request)
        await next.arrival.wait()
        async let queued = handler.handle(request)
        while handler.waitingCount == 0 { await Task.yield() }
        await clock.advance(by: .seconds(seconds), withSleepers: 0)
        next.release.send()
        _ = await held
        let found = if case .document(let document) = await queued { document.status } else { 0 }
        #expect(found == status)
    }

    @Test(
        "Hosts at their limit delay neither users nor their own transfers and registrations",
        arguments: [("GET", "/api/v1/secrets"), ("PUT", "/apis/a/v1/b/c"), ("GET", HubMessage.sessionPath)])
    func limitsOnlyBriefRequestsOfHosts(method: String, path: String) async {
        let next = HoldingHandler()
        let handler = HostLimitHandler(next, time: ManualClock(), width: 1, capacity: 1)
        @Sendable func status(_ path: String, _ user: UserInfo) async -> Int {
            let response = await handler.handle(APIRequest(method: method, path: path, user: user))
            guard case .document(let document) = response else { return 0 }
            return document.status
        }
        let hosts = ["h1", "h2"].map { HostIdentity(namespace: "default", name: $0).user(uid: "u") }
        async let held = status(path, hosts[0])
        await next.arrival.wait()
        #expect(await status(path, hosts[1]) == 429)
        #expect(await status(path, UserInfo(name: "ada", groups: [])) == 200)
        for other in ["/v2/", "/apis/accounts.corbel.dev/v1alpha1/signins", RegistrationHandler.pathPrefix + "hosts"] {
            #expect(await status(other, hosts[1]) == 200)
        }
        next.release.send()
        _ = await held
        #expect(await status(path, hosts[1]) == 200)
    }
}
