import APIServer
import CorbelAPI
import PKI
import ResourceClient
import Testing

@testable import HostRegistration

@Suite("The site properties that a host gets")
struct SiteAssignmentTests {
    let hub: InMemoryHub

    init() async throws { hub = try await InMemoryHub() }

    @Test("Only a host that has a task gets its properties")
    func returnsContentOfTask() async throws {
        let user = try await hub.approvedHost("h1", cluster: "shop")
        try await hub.change("h1") { $0.site.ntpServers = ["b"] }
        #expect(await hub.post("site", [:], as: user).json == [:])
        var host = try await hub.host("h1")
        let parameters = TaskParameters { $0.site = "7" }
        host.siteStatus.task = HostTask(
            id: "t", type: .reloadConfiguration, epoch: 0, leaseTransitions: 0, parameters: parameters)
        _ = try await hub.client.updateStatus(host, by: "test")
        let assignment = SiteAssignment(json: await hub.post("site", [:], as: user).json["assignment"] ?? [:])
        #expect(assignment.id == "7" && assignment.properties.ntpServers == ["b"])
        #expect(await hub.post("site", [:]).status == 401)
    }

    @Test("A new host gets the labels that it asks for, except those of its token and those with a prefix")
    func labelsNewHost() async throws {
        var spec = RegistrationToken(json: [:])
        spec.hostLabels = ["region": "north"]
        let labels: JSONValue = ["region": "south", "floor": "2", "corbel.dev/pool": "a"]
        _ = try await hub.register("h1", PrivateKey(), token: try await hub.token(spec.spec), ["labels": labels])
        #expect(try await hub.host("h1").labels == ["region": "north", "floor": "2"])
    }
}
