import APIServer
import Accounts
import CorbelAPI
import ResourceClient
import TestSupport
import Testing
import WebUI

@testable import Console

@Suite("The system console")
struct SystemTests {
    private func console() async throws -> TestConsole {
        try await TestConsole(
            authorizer: ProjectViewers(), handlers: { _ in [AccountAPI.pathPrefix: FixedResponse(json: [:])] })
    }

    @Test("Only system administrators open its lists", arguments: ["tenants", "tenants/new", "registries"])
    func refusesOthers(path: String) async throws {
        let console = try await console()
        #expect(await console.get("/system/\(path)").status == 200)
        #expect(await console.get("/system/\(path)", as: TestConsole.viewer).status == 403)
    }

    @Test("A tenant is created with its limits and its administrator, or not at all")
    func createsTenant() async throws {
        let console = try await console()
        let password = "long enough here"
        var fields = ["name": "acme", "hosts": "20", "user": "Not Valid", "password": password, "repeated": password]
        #expect(await console.post("/system/tenants/new", fields).status == 422)
        #expect(try await console.client.find(Tenant.self, name: "acme") == nil)

        fields["user"] = "ada"
        #expect(await console.post("/system/tenants/new", fields).location == "/system/tenants")
        #expect(try await console.client.find(Tenant.self, name: "acme")?.hostLimit == 20)
        let grants = RoleGrant.all(in: try await console.client.list(RoleBinding.self, namespace: "acme--system"))
        #expect(grants.map { [$0.subject.name, $0.role.name] } == [["corbel:tenant:acme:ada", "tenant-admin"]])
        #expect(await console.get("/system/tenants").main.contains("0 of 20"))
    }

    @Test("A registry keeps its credentials in a Secret, and can be synced", arguments: ["/system", "/settings"])
    func managesRegistries(root: String) async throws {
        let console = try await console()
        let path = root + "/registries"
        let fields = [
            "project": "default", "name": "ours", "url": "https://charts.example", "username": "u", "password": "p",
        ]
        #expect(await console.post(path + "/new", fields).location == path)
        let before = try #require(try await console.client.list(PackRegistry.self).first)
        let secret = try await console.client.find(Secret.self, namespace: "default", name: before.secretName ?? "none")
        #expect(secret?.encodedData == ["username": "dQ==", "password": "cA=="])

        console.time.pass(.seconds(1))
        _ = await console.post(path + "/default/ours/sync")
        #expect(try await console.client.get(before.key).annotations != before.annotations)
        #expect(await console.get(path).main.contains("https://charts.example"))
    }
}
