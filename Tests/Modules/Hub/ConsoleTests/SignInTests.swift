import APIServer
import Accounts
import CorbelAPI
import Effects
import Identity
import Logging
import PKI
import ResourceClient
import ResourceStore
import TestSupport
import Testing
import WebUI

@testable import Console

@Suite("Setting up the console, and signing in")
struct SignInTests {
    private static let password = "correct horse battery"
    private static let start = "/session/oidc?tenant=acme&to=/hosts"
    private static let callback = "/session/oidc/callback/acme?code="

    /// The hub's accounts, except that the tenant `acme` has a provider that accepts the code `good`.
    private struct AccountsWithProvider: RequestHandler {
        let next: any RequestHandler

        func handle(_ request: APIRequest) async -> APIResponse {
            guard request.path.hasSuffix("/acme--system/providersignins") else { return await next.handle(request) }
            var json: JSONValue = ["address": "https://id.example.com/?state=1", "secret": "a;b"]
            if let body = try? JSONValue(parsing: request.body) {
                guard body["secret"] == "a;b", body["query"] == "code=good" else {
                    return .failure(StatusError(.unauthorized, "sign in again"))
                }
                json = ["token": "from-provider", "expires": "2030-01-01T00:00:00Z"]
            }
            return .document(APIResponse.Document(body: json.encoded))
        }
    }

    private func console() async throws -> (TestConsole, IdentityService) {
        var identities: IdentityService?
        let console = try await TestConsole(handlers: { api in
            let service = IdentityService(
                store: MemoryStore(), client: api.client(as: TestConsole.admin), authorizer: MastersAuthorizer(),
                provider: nil, destinations: .resolvingNames(to: "127.0.0.1"),
                passwordCost: PasswordHash.Cost(exponent: 4), time: ManualClock(),
                random: CountedRandom(), logger: Logger(label: "test"))
            identities = service
            let accounts = service.accounts { token in
                if token == TestConsole.token { return TestConsole.admin }
                guard let user = try await service.user(ofToken: token) else {
                    throw StatusError(.unauthorized, "wrong token")
                }
                return user
            }
            return [AccountAPI.pathPrefix: AccountsWithProvider(next: accounts)]
        })
        _ = try await console.client.create(Namespace(name: TenantName.default.systemNamespace), by: "test")
        return (console, try #require(identities))
    }

    @Test("The setup code sets the administrator's password, who can then sign in and out")
    func setsUpAndSignsIn() async throws {
        let (console, identities) = try await console()
        #expect(await console.get("/session", as: .anonymous).text.contains("href=\"/setup\""))
        let code = try #require(try await identities.setupCodeIfNeeded())
        let fields = ["code": code, "password": Self.password, "repeated": Self.password]
        for (field, value) in [("code", "AAAA"), ("repeated", "another password")] {
            let reply = await console.post("/setup", fields.merging([field: value]) { $1 }, as: .anonymous)
            #expect(reply.status >= 400 && reply.text.contains("\(field)-notes\" aria-invalid"))
            #expect(SessionCookie.token(in: reply.cookies) == nil && !reply.text.contains(Self.password))
        }
        #expect(await console.post("/setup", fields, as: .anonymous).location == "/system/backups/recovery-key")

        let wrong = await console.post("/session", ["user": "admin", "password": "guess"], as: .anonymous)
        #expect(wrong.status == 403 && wrong.text.contains("value=\"admin\"") && !wrong.text.contains("guess"))
        let right = await console.post(
            "/session", ["user": "admin", "password": Self.password, "to": "/hosts"], as: .anonymous)
        #expect(right.location == "/hosts")
        let token = try #require(SessionCookie.token(in: right.cookies))
        let out = await console.post("/session/end", as: try #require(try await identities.user(ofToken: token)))
        #expect(out.location == "/session" && out.cookies.contains("__Host-corbel-session="))
        await #expect(throws: StatusError.self) { try await identities.user(ofToken: token) }
    }

    @Test("A token signs in, and the browser continues to the requested page")
    func signsInWithToken() async throws {
        let (console, _) = try await console()
        #expect(await console.get("/session?to=/hosts", as: .anonymous).hiddenFields["to"] == "/hosts")
        let wrong = await console.post("/session", ["token": "bad", "to": "/hosts"], as: .anonymous)
        #expect(wrong.status == 403 && SessionCookie.token(in: wrong.cookies) == nil && !wrong.text.contains("\"bad\""))
        let right = await console.post("/session", ["token": TestConsole.token, "to": "/hosts"], as: .anonymous)
        #expect(right.status == 303 && right.location == "/hosts")
        for part in ["=\(TestConsole.token);", "Secure", "HttpOnly", "SameSite=Lax", "Path=/;", "__Host-"] {
            #expect(right.fields["set-cookie"]?.contains(part) == true, "\(part)")
        }
    }

    @Test("The page is the same whether or not a tenant exists, and `default` has no provider unless one is set up")
    func revealsNoTenant() async throws {
        let (console, _) = try await console()
        _ = try await console.client.create(Namespace(name: "acme--system"), by: "test")
        let known = await console.get("/session?tenant=acme", as: .anonymous).text
        #expect(
            known.replacing("acme", with: "globex")
                == (await console.get("/session?tenant=globex", as: .anonymous).text))
        #expect(known.contains(ConsolePath.provider))
        #expect(!(await console.get("/session", as: .anonymous).text.contains(ConsolePath.provider)))
    }

    @Test("A browser is sent to the provider, and returns to a session and the requested page")
    func signsInThroughProvider() async throws {
        let (console, _) = try await console()
        let start = await console.get(Self.start, as: .anonymous)
        #expect(start.status == 303 && start.location == "https://id.example.com/?state=1")
        for (code, cookies) in [("good", [String]()), ("bad", start.cookies)] {
            let refused = await console.get(Self.callback + code, as: .anonymous, cookies: cookies)
            #expect(refused.status >= 400 && refused.text.contains("Signing in failed"))
            #expect(SessionCookie.token(in: refused.cookies) == nil)
        }
        let end = await console.get(Self.callback + "good", as: .anonymous, cookies: start.cookies, isCrossOrigin: true)
        #expect(end.location == "/hosts" && SessionCookie.token(in: end.cookies) == "from-provider")
        #expect(end.cookies.contains("__Host-corbel-sign-in="))
    }

    @Test("The code of another tenant's provider is not passed on", arguments: ["", "/globex"])
    func preventsMixUp(tenant: String) async throws {
        let (console, _) = try await console()
        let start = await console.get(Self.start, as: .anonymous)
        let reply = await console.get(
            "/session/oidc/callback\(tenant)?code=good", as: .anonymous, cookies: start.cookies)
        #expect(reply.status == 400 && SessionCookie.token(in: reply.cookies) == nil)
    }

    @Test("Anonymous clients cannot stream a body")
    func refusesUploads() async throws {
        let (console, _) = try await console()
        var request = TestConsole.request("POST", "/session", as: .anonymous)
        request.contentType = "multipart/form-data; boundary=edge"
        request.streamedBody = { nil }
        #expect(await console.send(request).status == 415)
    }

    @Test("A cross-site link does not start a sign-in, and the page names the user who is signed in")
    func ignoresCrossSiteLink() async throws {
        let (console, _) = try await console()
        let reply = await console.get(Self.start, isCrossOrigin: true)
        #expect(reply.status == 200 && reply.cookies.isEmpty && reply.text.contains("You are signed in as"))
        var fromMail = TestConsole.request("GET", Self.start)
        fromMail.isOpenedDirectly = true
        #expect(await console.send(fromMail).status == 200)
    }

    @Test("A user adds a second factor, and then needs its code")
    func addsSecondFactor() async throws {
        let (console, identities) = try await console()
        let code = try #require(try await identities.setupCodeIfNeeded())
        let setup = await console.post(
            "/setup", ["code": code, "password": Self.password, "repeated": Self.password], as: .anonymous)
        let user = try #require(try await identities.user(ofToken: SessionCookie.token(in: setup.cookies) ?? ""))
        let key = await console.get(SecondFactorPages.path, as: user).hiddenFields["key"] ?? ""
        let app = try #require(OneTimePassword(key: key))
        var fields = ["key": key, "code": "1", "current": Self.password]
        #expect(await console.post(SecondFactorPages.path, fields, as: user).hiddenFields["key"] == key)
        fields["code"] = app.code(at: ManualClock.start)
        #expect(await console.post(SecondFactorPages.path, fields, as: user).status == 303)

        fields = ["user": "admin", "password": Self.password]
        #expect(await console.post("/session", fields, as: .anonymous).status == 403)
        fields["code"] = app.code(at: ManualClock.start + .seconds(30))
        #expect(await console.post("/session", fields, as: .anonymous).location == "/")
    }
}
