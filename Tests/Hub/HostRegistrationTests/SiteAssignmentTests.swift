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

    /// Reports an outcome as a host, and returns the assignment and the host's condition.
    private func exchange(as user: UserInfo, _ outcome: JSONValue = [:]) async throws -> (SiteAssignment?, Condition?) {
        let response = await hub.post("site", ["outcome": outcome], as: user)
        #expect(response.status == 200, "\(response.message)")
        let condition = try await hub.host("h1").condition(.siteApplied)
        return (response.json["assignment"].map { SiteAssignment(json: $0) }, condition)
    }

    @Test("A host gets its own properties over its cluster's, with credentials, and its outcome is a condition")
    func assignsAndReports() async throws {
        let user = try await hub.approvedHost("h1", cluster: "shop")
        #expect(try await exchange(as: user).1 == nil)
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "profiles": [["name": "base", "version": "1.0.0"]],
            "pools": [["name": "masters", "role": "control-plane", "hosts": ["h1"]]],
            "site": ["ntpServers": ["a"], "proxy": ["httpProxy": "http://p:1", "credentialsFrom": ["name": "proxy"]]],
        ]
        _ = try await hub.client.create(cluster, by: "test")
        try await hub.change("h1") { $0.site.ntpServers = ["b"] }
        let (none, missing) = try await exchange(as: user)
        #expect(none == nil && missing?.reason == .credentialsMissing)

        var secret = Secret(namespace: "default", name: "proxy")
        secret.encodedData = ["username": "ada", "password": "hunter@2"].mapValues { Base64.encode(Array($0.utf8)) }
        _ = try await hub.client.create(secret, by: "test")
        let (sent, trying) = try await exchange(as: user)
        let assignment = try #require(sent)
        let expected: JSONValue = ["ntpServers": ["b"], "proxy": ["httpProxy": "http://ada:hunter%402@p:1"]]
        #expect(assignment.properties.json == expected && trying?.reason == .trying)
        #expect(assignment.clusterNetworks == [Defaults.podCIDR, Defaults.serviceCIDR])

        let outcome: JSONValue = ["id": .string(assignment.id), "result": "RolledBack", "message": "no route"]
        let failed = try await exchange(as: user, outcome).1
        #expect(failed?.status == .isFalse && failed?.message.hasPrefix("no route") == true)
        #expect(try await !hub.host("h1").json.encodedText.contains("hunter"))
        try await hub.change("h1") { $0.annotations[SiteAssignment.retryAnnotation] = "1" }
        #expect(try await exchange(as: user, outcome).1?.reason == .trying)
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

    @Test("Clusters of the same name in two projects have different overlays")
    func separatesOverlays() async throws {
        _ = try await hub.approvedHost("h1", cluster: "shop")
        var host = try await hub.host("h1")
        host.consumer?.overlayAddress = "10.9.0.2"
        let ids = ["a", "b"].compactMap { project -> Int? in
            var cluster = EdgeCluster(namespace: project, name: "shop")
            cluster.network = NetworkSpec(json: ["overlay": ["cidr": "10.9.0.0/29"]])
            return DesiredSite(of: host, in: cluster).assignment?.overlay?.id
        }
        #expect(Set(ids).count == 2)
    }
}
