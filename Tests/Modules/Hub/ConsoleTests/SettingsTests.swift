import APIServer
import Accounts
import CorbelAPI
import ResourceClient
import Testing
import WebUI

@testable import Console

@Suite("Settings in the console")
struct SettingsTests {
    private let system = TenantName.default.systemNamespace

    private func console() async throws -> TestConsole {
        let issued = IssuedToken(name: "k1", token: "new-token", expires: Timestamp(seconds: 2_000_000_000))
        let console = try await TestConsole(
            authorizer: ProjectViewers(), handlers: { _ in [AccountAPI.pathPrefix: FixedResponse(json: issued.json)] },
            configure: { services, _ in services.endpoint = { ("https://hub.example.com:7443", [1, 2, 3]) } })
        try await console.put(Namespace(name: system))
        return console
    }

    @Test("Every tab and every empty form can be opened")
    func opensPages() async throws {
        let console = try await console()
        let forms: [SettingsTab] = [.projects, .users, .teams, .roles, .apiKeys, .registries]
        for path in SettingsTab.allCases.map(\.path) + forms.map({ $0.path(to: "new") }) + [AccountPages.passwordPath] {
            #expect(await console.get(path).status == 200, "\(path)")
        }
    }

    @Test("A user without roles sees neither the accounts of others nor buttons")
    func hidesWhatIsForbidden() async throws {
        let console = try await console()
        let page = await console.get("/settings/projects", as: TestConsole.viewer).text
        #expect(page.contains("My account") && !page.contains("/settings/users") && !page.contains("Create project"))
        #expect(await console.get("/settings/users", as: TestConsole.viewer).status == 403)
    }

    @Test("A project is created in the user's tenant, and deleted only after its name is typed")
    func managesProjects() async throws {
        let console = try await console()
        #expect(await console.post("/settings/projects/new", ["name": "acme--shop"]).status == 422)
        #expect(await console.post("/settings/projects/new", ["name": "shop"]).location == "/settings/projects")
        #expect(await console.post("/settings/projects/shop/delete", ["confirmation": "shoq"]).status == 422)
        #expect(try await console.client.find(Namespace.self, name: "shop")?.isDeleting == false)
        _ = await console.post("/settings/projects/shop/delete", ["confirmation": "shop"])
        #expect(try await console.client.find(Namespace.self, name: "shop")?.isDeleting != false)
    }

    @Test(
        "A user is created only with a valid password, which is never sent back",
        arguments: [
            ("short", "short", false), ("long enough here", "another one here", false),
            ("long enough here", "long enough here", true),
        ])
    func createsUsers(password: String, repeated: String, isCreated: Bool) async throws {
        let console = try await console()
        let fields = ["name": "bo", "password": password, "repeated": repeated]
        let reply = await console.post("/settings/users/new", fields)
        #expect(try await console.client.exists(User.key(namespace: system, name: "bo")) == isCreated)
        #expect(!reply.text.contains("value=\"\(password)\""))
    }

    @Test("A role is granted, listed and revoked, whatever the name of its user")
    func managesRoles() async throws {
        let console = try await console()
        let fields = ["kind": "User", "subject": "oidc:<b>/a&b", "scope": "default", "role": "edit"]
        _ = await console.post("/settings/roles/new", fields)
        let page = await console.get("/settings/roles").main
        #expect(page.contains("oidc:&lt;b&gt;/a&amp;b"))
        let link = try #require(page.firstMatch(of: /href="(\/settings\/roles\/revoke[^"]*)"/)?.1)
        #expect(await console.post(String(link).replacing("&amp;", with: "&")).location == "/settings/roles")
        #expect(try await console.client.list(RoleBinding.self, namespace: "default").isEmpty)
    }

    @Test("A new API key comes with a kubeconfig")
    func showsNewKey() async throws {
        let page = try await console().post("/settings/api-keys/new", ["purpose": "CI", "validity": "30"]).main
        #expect(["token: new-token", "hub.example.com:7443", "AQID"].allSatisfy { page.contains($0) }, "\(page)")
    }

    @Test("The client secret of single sign-on is stored apart, is not shown, and outlasts an edit")
    func configuresSingleSignOn() async throws {
        let console = try await console()
        var fields = [
            "issuer": "https://id.example.com", "client": "hub", "usernameClaim": "email", "required": "hd=example.com",
            "redirect": "https://hub.example.com/session/oidc/callback",
        ]
        _ = await console.post("/settings/single-sign-on", fields.merging(["secret": "s3cr3t"]) { $1 })
        fields["client"] = "other"
        _ = await console.post("/settings/single-sign-on", fields)
        let provider = try #require(try await console.client.list(IdentityProvider.self).first)
        let secret = try await console.client.find(Secret.self, namespace: system, name: provider.secretName ?? "none")
        #expect(provider.clientID == "other" && provider.requiredClaims == ["hd": "example.com"])
        #expect(secret?.encodedData == ["clientSecret": "czNjcjN0"])
        #expect(await !console.get("/settings/single-sign-on").text.contains("s3cr3t"))
    }
}

/// Responds to every request with the same document.
struct FixedResponse: RequestHandler {
    let json: JSONValue

    func handle(_ request: APIRequest) async -> APIResponse { .document(.init(body: json.encoded)) }
}
