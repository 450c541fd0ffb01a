import APIServer
import Accounts
import CorbelAPI
import PKI
import ResourceClient
import TestSupport
import Testing

@testable import Identity

@Suite("Passwords of local users", .timeLimit(.minutes(1)))
struct PasswordTests {
    private static let wrong = "not the password"
    private static let new = "a new and longer password"

    @Test("A hash with the recommended cost is scrypt with N = 2^17, r = 8 and p = 1")
    func hashesWithRecommendedCost() throws {
        let text = try PasswordHash(of: "sesame", salt: Array(0..<16), cost: .recommended).text
        // From Python's hashlib.scrypt.
        #expect(text == "scrypt:17:AAECAwQFBgcICQoLDA0ODw:UAQfYAiFIByej9OOVTDOBEESRHEhDkb0VKo5Z5Wl4-w")
        #expect(PasswordHash(text: text)?.text == text)
    }

    @Test(
        "A wrong password, an unknown user and an unknown tenant get the same error",
        arguments: [("acme", "ada", wrong), ("acme", "ada", ""), ("acme", "bob", wrong), ("globex", "ada", wrong)])
    func revealsNothing(tenant: String, user: String, password: String) async throws {
        let accounts = try await TestIdentities().accounts(of: TenantName(tenant))
        #expect(await failure { try await accounts.signIn(user, password: password) } == Passwords.refusal)
    }

    @Test("Five wrong passwords lock a user out, until the lockout ends or is lifted", arguments: [false, true])
    func locksOut(isLifted: Bool) async throws {
        let hub = try await TestIdentities()
        for _ in 0..<4 { _ = try? await hub.signIn(password: Self.wrong) }
        _ = try await hub.signIn()
        for _ in 0..<5 { _ = try? await hub.signIn(password: Self.wrong) }
        hub.time.pass(.seconds(899))
        #expect(await failure { try await hub.signIn() } == Passwords.refusal)
        if isLifted {
            try await hub.accounts(as: TestIdentities.master).unlock("ada")
        } else {
            hub.time.pass(.seconds(1))
        }
        #expect(await failure { try await hub.signIn() } == nil)
    }

    @Test("An address has 30 attempts at once")
    func limitsRate() async throws {
        let hub = try await TestIdentities()
        for index in 0..<31 {
            let error = await failure { try await hub.accounts().signIn("user-\(index)", password: Self.wrong) }
            #expect(error?.reason == (index < 30 ? .unauthorized : .tooManyRequests))
        }
    }

    @Test("One's own change needs the old password, and ends the other sessions; a reset also revokes the keys")
    func changesPassword() async throws {
        let hub = try await TestIdentities()
        let (current, other) = (try await hub.signIn(), try await hub.signIn())
        let own = hub.accounts(as: try #require(await hub.user(of: current)))
        let key = try await own.createAPIKey(purpose: "")
        for (old, new, field) in [("", Self.new, "current"), (TestIdentities.password, "short", "password")] {
            let error = await failure { try await own.setPassword(new, of: "ada", current: old) }
            #expect(error?.causes.first?.field == field)
        }
        try await own.setPassword(Self.new, of: "ada", current: TestIdentities.password)
        #expect(await hub.user(of: other) == nil)
        for token in [current, key] { #expect(await hub.user(of: token) != nil) }
        #expect(await failure { try await hub.signIn() } == Passwords.refusal)
        _ = try await hub.signIn(password: Self.new)

        try await hub.accounts(as: TestIdentities.master).setPassword(Self.new, of: "ada")
        for token in [current, key] { #expect(await hub.user(of: token) == nil) }
    }

    @Test("A setup code works once and for a day, and only masters create one")
    func setsUpAdministrator() async throws {
        let hub = try await TestIdentities()
        let (anonymous, master) = (hub.accounts(of: .default), hub.accounts(as: TestIdentities.master, of: .default))
        let ada = try #require(await hub.user(of: try await hub.signIn()))
        #expect(await failure { try await hub.accounts(as: ada).createSetupCode() }?.reason == .forbidden)
        let expired = try await master.createSetupCode().token
        hub.time.pass(.seconds(86_400))
        #expect(await failure { try await anonymous.setUp(code: expired, password: Self.new) }?.reason == .unauthorized)
        let (code, spare) = (
            try #require(try await hub.otherHub.setupCodeIfNeeded()), try await master.createSetupCode()
        )
        #expect(await failure { try await anonymous.setUp(code: code, password: "short") }?.reason == .invalid)
        let session = try await anonymous.setUp(code: code.lowercased(), password: Self.new)
        #expect(await hub.user(of: session)?.name == "admin")
        for used in [code, spare.token] {
            #expect(
                await failure { try await anonymous.setUp(code: used, password: Self.new) }?.reason == .unauthorized)
        }
    }
}
