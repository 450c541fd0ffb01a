import APIServer
import CorbelAPI
import Testing

@testable import Console

@Suite("Signing in to the console with an identity provider")
struct SignInProviderTests {
    /// Returns the code as the token.
    private struct Provider: SignInProvider {
        let name = "id.example.com"

        func start() async throws -> (address: String, secret: String) { ("https://id.example.com/?state=1", "a;b") }

        func complete(_ query: [(name: String, value: String)], secret: String) async throws -> String {
            guard secret == "a;b" else { throw StatusError(.badRequest, "sign in again") }
            return query.first { $0.name == "code" }?.value ?? ""
        }
    }

    private static let start = "/console/session/oidc?to=/console/hosts"
    private static let callback = "/console/session/oidc/callback?code="

    /// Returns the content of the sign-in cookie that a response sets.
    private func signInCookie(_ reply: Reply) -> String {
        SignInCookie.content(in: [String((reply.fields["set-cookie"] ?? "").prefix { $0 != ";" })])
    }

    @Test("A browser is sent to the provider, and returns to a session and the requested page")
    func signsInThroughProvider() async throws {
        let console = try await TestConsole(provider: Provider())
        let page = await console.get("/console/session?to=/console/hosts", as: .anonymous)
        #expect(page.text.contains("href=\"\(Self.start)\">Sign in with id.example.com<"))
        let start = await console.get(Self.start, as: .anonymous)
        #expect(start.status == 303 && start.fields["location"] == "https://id.example.com/?state=1")
        for part in ["__Host-", "Path=/;", "Secure", "HttpOnly", "SameSite=Lax"] {
            #expect(start.fields["set-cookie"]?.contains(part) == true, "\(part)")
        }

        let end = await console.get(
            Self.callback + TestConsole.token, as: .anonymous, signInCookie: signInCookie(start), isCrossOrigin: true)
        #expect(end.status == 303 && end.fields["location"] == "/console/hosts")
        let cookies = try #require(end.fields["set-cookie"])
        #expect(cookies.contains("session=\(TestConsole.token);") && cookies.contains("sign-in=;"))
    }

    @Test("A sign-in that fails creates no session, says why, and can be repeated")
    func reportsFailedSignIn() async throws {
        let console = try await TestConsole(provider: Provider())
        let withoutCookie = await console.get(Self.callback + TestConsole.token, as: .anonymous)
        #expect(withoutCookie.status == 400 && withoutCookie.fields["set-cookie"] == nil)
        #expect(withoutCookie.text.contains("Signing in with id.example.com failed: sign in again."))
        let cookie = signInCookie(await console.get(Self.start, as: .anonymous))
        let refused = await console.get(Self.callback + "bad", as: .anonymous, signInCookie: cookie)
        #expect(refused.status == 403 && refused.fields["set-cookie"] == nil)
        #expect(refused.text.contains("not accepted: wrong token") && refused.text.contains(Self.start))
    }

    @Test("A cross-site link does not start a sign-in")
    func ignoresCrossSiteLink() async throws {
        let reply = await (try TestConsole(provider: Provider())).get(Self.start, isCrossOrigin: true)
        #expect(reply.status == 200 && reply.fields["set-cookie"] == nil && reply.text.contains("data-user=\"ada\""))
    }

    @Test("Without a provider, the sign-in page only accepts tokens")
    func acceptsOnlyTokensWithoutProvider() async throws {
        let reply = await (try TestConsole()).get(Self.start, as: .anonymous)
        #expect(reply.status == 200 && !reply.text.contains("Sign in with"))
    }
}
