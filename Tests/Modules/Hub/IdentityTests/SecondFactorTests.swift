import APIServer
import Accounts
import CorbelAPI
import PKI
import ResourceClient
import TestSupport
import Testing

@testable import Identity

@Suite("Second factors of local users", .timeLimit(.minutes(1)))
struct SecondFactorTests {
    private let password = TestIdentities.password
    private let hub: TestIdentities
    private let app: OneTimePassword
    private let own: AccountClient
    private let otherSession: IssuedToken

    init() async throws {
        let hub = try await TestIdentities()
        otherSession = try await hub.signIn()
        let user = await hub.user(of: try await hub.signIn())
        own = hub.accounts(as: try #require(user))
        let key = try await own.proposeSecondFactor(of: "ada") ?? ""
        app = try #require(OneTimePassword(key: key))
        self.hub = hub
        try await own.addSecondFactor(of: "ada", key: key, code: code(), current: password)
        hub.time.pass(.seconds(300))
    }

    private func code(in seconds: Int = 0) -> String { app.code(at: hub.time.now + .seconds(seconds)) }

    private func signIn(_ code: String) async -> StatusError? {
        await failure { try await hub.accounts().signIn("ada", password: password, code: code) }
    }

    @Test("If the tenant requires one, a user without one is signed out, and adds it at the next sign-in")
    func enrollsWhenRequired() async throws {
        try await own.removeSecondFactor(of: "ada", code: code(), current: password)
        let earlier = try await hub.signIn()
        var tenant = Tenant(name: "acme")
        tenant.requiresSecondFactor = true
        _ = try await hub.client.create(tenant, by: "test")
        let sessions = try await hub.client.list(Session.self).count
        #expect(await hub.user(of: earlier) == nil)
        #expect(try await hub.client.list(Session.self).count == sessions - 1, "the session has ended for good")
        for _ in 0..<User.attemptLimit { #expect(await signIn("")?.proposedSecondFactor != nil) }

        let accounts = hub.accounts()
        #expect(await failure { try await accounts.signIn("ada", password: "wrong") }?.proposedSecondFactor == nil)
        let key = try #require(await signIn("")?.proposedSecondFactor)
        #expect(await failure { try await accounts.signIn("ada", password: password, newKey: key) } != nil)
        let first = try #require(OneTimePassword(key: key)).code(at: hub.time.now)
        let session = try await accounts.signIn("ada", password: password, code: first, newKey: key)
        #expect(await hub.user(of: session) != nil)
        #expect(await hub.user(of: earlier) == nil)
        let again = await failure { try await accounts.signIn("ada", password: password, code: first, newKey: key) }
        #expect(again?.needsOneTimeCode == true, "a password alone must not replace the key")
    }

    @Test("Codes are those of RFC 6238, appendix B")
    func matchesVectors() {
        let app = OneTimePassword(key: "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ")
        let codes = [59, 1_111_111_109, 1_234_567_890, 20_000_000_000].map { app?.code(at: Timestamp(seconds: $0)) }
        #expect(codes == ["287082", "081804", "005924", "353130"])
    }

    @Test("A code works once, and only near its time", arguments: [-60, -30, 0, 30, 60])
    func acceptsCodeOnce(offset: Int) async {
        #expect((await signIn(code(in: offset)) == nil) == (abs(offset) <= 30))
        #expect(await signIn(code(in: offset))?.needsOneTimeCode == true)
    }

    @Test("Wrong codes lock a user out, and a wrong password reveals no second factor")
    func locksOut() async {
        #expect(await failure { try await hub.signIn(password: "wrong") } == Passwords.refusal)
        // A missing code neither counts, nor makes up for a wrong one.
        for wrong in ["", "", "12345", "", "abcdef", code(in: 600), "", "", "0"] {
            #expect(await signIn(wrong)?.needsOneTimeCode == true)
        }
        #expect(await signIn(code()) == Passwords.refusal)
    }

    @Test("Neither an earlier session, a new password, nor a session with the password bypasses the factor")
    func cannotBeBypassed() async throws {
        #expect(await hub.user(of: otherSession) == nil)
        let again = await failure {
            try await own.addSecondFactor(of: "ada", key: app.key, code: code(), current: password)
        }
        #expect(again?.reason == .conflict)
        #expect(await failure { try await own.removeSecondFactor(of: "ada", current: password) }?.reason == .invalid)
        try await hub.accounts(as: TestIdentities.master).setPassword(password, of: "ada")
        #expect(await signIn("")?.needsOneTimeCode == true)
        try await own.removeSecondFactor(of: "ada", code: code(), current: password)
        #expect(await signIn("") == nil)
    }
}
