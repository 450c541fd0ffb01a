import APIServer
import CorbelAPI
import HostRegistration
import ResourceClient
import TestSupport
import Testing

@testable import Forecasts
@testable import Hub

@Suite("Forecasts that users wait for", .timeLimit(.minutes(1)))
struct ForecastRequestsTests {
    @Test("An update is marked when a user reads it, but not when a host does, or when it is listed")
    func marksUpdates() async throws {
        let server = APIServer.inMemory()
        let client = server.client(as: HubServer.systemUser)
        let clock = ManualClock()
        _ = try await client.create(Namespace(name: "default"), by: "test")
        for name in ["listed", "of-host", "read"] {
            _ = try await client.create(ForecastSample.update(name), by: "test")
        }
        let handler = ForecastRequests(server, client: client, time: clock)
        let host = EdgeHost.userName(namespace: "default", name: "till")
        for (user, name) in [("ada", ""), (host, "/of-host"), ("ada", "/read")] {
            let request = APIRequest(
                method: "GET", path: "/apis/corbel.dev/v1alpha1/namespaces/default/clusterupdates" + name,
                user: UserInfo(name: user, groups: [UserInfo.mastersGroup, HostIdentity.group]))
            _ = await handler.handle(request)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await handler.run() }
            defer { group.cancelAll() }
            var marked: [String] = []
            while marked.isEmpty {
                try Task.checkCancellation()
                clock.pass(.seconds(1))
                marked = try await client.list(ClusterUpdate.self).filter { $0.isForecastRequested }.map { $0.name }
            }
            #expect(marked == ["read"])
        }
    }
}
