import APIServer
import Accounts
import CorbelAPI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Identity

@Suite("API keys and sessions", .timeLimit(.minutes(1)))
struct CredentialTests {
    private static let namespace = TestIdentities.acme.systemNamespace

    private func signedIn() async throws -> (TestIdentities, session: IssuedToken, key: IssuedToken, own: AccountClient)
    {
        let hub = try await TestIdentities()
        let session = try await hub.signIn()
        let own = hub.accounts(as: try #require(await hub.user(of: session)))
        return (hub, session, try await own.createAPIKey(purpose: "test", validity: .seconds(86_400)), own)
    }

    @Test("A token stands for its user with the current teams, and no object has a hash")
    func authenticates() async throws {
        let (hub, _, key, own) = try await signedIn()
        var team = Team(namespace: Self.namespace, name: "operators")
        team.members = ["ada"]
        _ = try await hub.client.create(team, by: "test")
        let user = try #require(await hub.user(of: key))
        #expect(user.name == "corbel:tenant:acme:ada")
        #expect(user.groups == ["corbel:tenant:acme:operators", "system:authenticated"])
        #expect(try await own.apiKeys().map(\.lastUsed) == [hub.time.now])
        #expect(await failure { try await hub.accounts(as: user).createAPIKey(purpose: "") }?.reason == .forbidden)
        #expect(await hub.user(of: IssuedToken(name: "", token: key.token + "0", expires: key.expires)) == nil)
        let objects = try await hub.store.list("/default/").entries.map { String(decoding: $0.value, as: UTF8.self) }
        #expect(objects.count > 5 && !objects.contains { $0.contains("scrypt") || $0.contains("sha256") })
    }

    @Test(
        "A session ends after two idle hours or after twelve, and is then removed with its hash",
        arguments: [
            ([119], true), ([120], false), (Array(repeating: 100, count: 7), true),
            (Array(repeating: 90, count: 8), false),
        ])
    func sessionsExpire(pauses: [Int], isValid: Bool) async throws {
        let hub = try await TestIdentities()
        let session = try await hub.signIn()
        var user: UserInfo?
        for minutes in pauses {
            hub.time.pass(.seconds(60 * minutes))
            user = await hub.user(of: session)
        }
        #expect((user != nil) == isValid)
        for _ in 0..<2 { try await hub.service.cleanUp() }
        #expect(try await hub.client.list(Session.self).count == (isValid ? 1 : 0))
        #expect(try await hub.store.count("/.hashes/") == (isValid ? 2 : 1))
    }

    @Test("A cluster's token is limited to that cluster, outlasts idle hours, and ends with its validity or its user")
    func scopesClusterToken() async throws {
        let (hub, _, key, own) = try await signedIn()
        let cluster = EdgeCluster.key(namespace: "default", name: "shop")
        let short = try await own.createToken(for: cluster, isReadOnly: true, validity: .seconds(3600))
        let long = try await own.createToken(for: cluster, isReadOnly: false, validity: .seconds(86_400))
        let user = try #require(await hub.user(of: short))
        #expect(user.scope == "/sites/v1alpha1/clusters/default/shop" && user.isReadOnly)
        let tooLong = await failure {
            try await own.createToken(for: cluster, isReadOnly: true, validity: .seconds(86_401))
        }
        let withKey = hub.accounts(as: try #require(await hub.user(of: key)))
        let refusal = await failure {
            try await withKey.createToken(for: cluster, isReadOnly: true, validity: .seconds(60))
        }
        #expect(tooLong?.reason == .invalid && refusal?.reason == .forbidden)
        hub.time.pass(.seconds(5 * 3600))
        #expect(await hub.user(of: short) == nil)
        #expect(await hub.user(of: long)?.isReadOnly == false)
        try await hub.setDisabled(true)
        #expect(await hub.user(of: long) == nil)
    }

    @Test("Disabling ends sessions and suspends keys; a key expires; a new user of the same name inherits nothing")
    func followsUser() async throws {
        let (hub, session, key, _) = try await signedIn()
        try await hub.setDisabled(true)
        #expect(await hub.user(of: key) == nil)
        #expect(await failure { try await hub.signIn() } == Passwords.refusal)
        try await hub.setDisabled(false)
        #expect(await hub.user(of: session) == nil)
        #expect(await hub.user(of: key) != nil)
        hub.time.jump(by: .seconds(86_400))
        #expect(await hub.user(of: key) == nil)
        hub.time.jump(by: .seconds(-86_400))
        try await hub.client.delete(User.key(namespace: Self.namespace, name: "ada"))
        _ = try await hub.client.create(User(namespace: Self.namespace, name: "ada"), by: "test")
        #expect(await hub.user(of: key) == nil)
        #expect(await failure { try await hub.signIn() } == Passwords.refusal)
    }

    @Test(
        "Others without a role neither see nor touch a user's credentials, even with the same name",
        arguments: ["ada", "corbel:tenant:acme:ada", "corbel:tenant:acme:bob", "corbel:tenant:globex:ada"])
    func keepsOthersOut(name: String) async throws {
        let (hub, session, key, _) = try await signedIn()
        let other = hub.accounts(as: UserInfo(name: name, groups: [UserInfo.authenticatedGroup]))
        #expect(try await other.apiKeys().isEmpty)
        let errors = [
            await failure { try await other.revokeAPIKey(key.name) },
            await failure { try await other.endSession(session.name) },
            await failure { try await other.createAPIKey(for: "ada", purpose: "") },
            await failure { try await other.setPassword("a password of mine", of: "ada") },
            await failure { try await other.unlock("ada") },
        ]
        #expect(errors.allSatisfy { $0?.reason == .forbidden }, "\(errors)")
    }

    @Test("Not even masters write API keys, and users exist only in system namespaces")
    func admits() async throws {
        let (hub, _, _, own) = try await signedIn()
        var key = try #require(try await own.apiKeys().first)
        key.user = "admin"
        #expect(await failure { try await hub.client.update(key, by: "test") }?.reason == .forbidden)
        let error = await failure { try await hub.client.create(User(namespace: "default", name: "bob"), by: "test") }
        #expect(error?.causes.first?.field == "metadata.namespace")
    }

    @Test(
        "An IdentityProvider is not on the hub's machine, and redirects to its own tenant's path",
        arguments: [
            ("https://id.example.com", "/acme", ""), ("https://127.0.0.1:7443", "/acme", "spec.issuerURL"),
            ("https://169.254.169.254", "/acme", "spec.issuerURL"), ("https://id.example.com", "", "spec.redirectURL"),
        ])
    func admitsProviders(issuer: String, path: String, field: String) async throws {
        let hub = try await TestIdentities()
        var provider = IdentityProvider(namespace: Self.namespace, name: IdentityProvider.objectName)
        provider.issuerURL = issuer
        provider.clientID = "corbel"
        provider.redirectURL = "https://hub.example.com/session/oidc/callback" + path
        let error = await failure { try await hub.client.create(provider, by: "test") }
        #expect(error?.causes.first?.field == (field.isEmpty ? nil : field))
    }

    /// Like an idle watch, the stream ends only when its client disconnects.
    private struct IdleStream: RequestHandler, LineWriter {
        let opened: AsyncStream<Void>.Continuation

        func handle(_: APIRequest) async -> APIResponse {
            .stream(contentType: "application/json") { writer in
                let (events, end) = AsyncStream.makeStream(of: Void.self)
                writer.whenDisconnected { end.finish() }
                opened.finish()
                for await _ in events {}
                try await writer.write([])
            }
        }

        func write(_: [[UInt8]]) async throws {}
        func whenDisconnected(_: @escaping @Sendable () -> Void) {}
    }

    @Test("A stream at one hub ends when its key is revoked at another")
    func endsStreams() async throws {
        let (hub, _, key, own) = try await signedIn()
        let (opening, opened) = AsyncStream.makeStream(of: Void.self)
        let request = APIRequest(method: "GET", path: "/", user: try #require(await hub.user(of: key)))
        #expect(try await hub.otherHub.credentials.isCurrent(request.user))
        let response = await hub.otherHub.endingStreams(of: IdleStream(opened: opened)).handle(request)
        guard case .stream(_, let produce) = response else { throw StatusError(.internalError, "not a stream") }
        async let error = failure { try await produce(IdleStream(opened: opened)) }
        for await _ in opening {}
        try await own.revokeAPIKey(key.name)
        try await hub.otherHub.endStreams()
        let reason = await error?.reason
        #expect(reason == .unauthorized)
    }
}
