import APIServer
import Accounts
import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient
import ResourceStore
import TestSupport

@testable import Identity

let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

/// Two hubs' identity services on one store, with the user `ada` of the tenant `acme`. Nobody has a role.
struct TestIdentities {
    static let master = UserInfo(name: "root", groups: [UserInfo.mastersGroup, UserInfo.authenticatedGroup])
    static let acme = TenantName("acme")
    static let password = "correct horse battery"

    let time = ManualClock()
    let store = MemoryStore()
    let service: IdentityService
    let otherHub: IdentityService
    /// The API with the admission of identities.
    let api: APIServer
    let handler: any RequestHandler

    init() async throws {
        let (store, time, random) = (self.store, self.time, CountedRandom())
        var configuration = APIServer.Configuration(registry: .hub, authorizer: MastersAuthorizer(), version: "test")
        let reader = APIServer(configuration, store: store, clock: time, random: random).client(as: Self.master)
        let services = (0..<2).map { _ in
            IdentityService(
                store: store, client: reader, authorizer: MastersAuthorizer(), provider: nil,
                destinations: .resolvingNames(to: "127.0.0.1"), passwordCost: PasswordHash.Cost(exponent: 4),
                time: time, random: random, logger: quiet)
        }
        (service, otherHub) = (services[0], services[1])
        configuration.plugins = [services[0].admission]
        api = APIServer(configuration, store: store, clock: time, random: random)
        handler = services[0].accounts { try await services[0].user(ofToken: $0) ?? .anonymous }
        for name in ["default", Self.acme.systemNamespace, TenantName.default.systemNamespace] {
            _ = try await client.create(Namespace(name: name), by: "test")
        }
        _ = try await client.create(User(namespace: Self.acme.systemNamespace, name: "ada"), by: "test")
        try await accounts(as: Self.master).setPassword(Self.password, of: "ada")
    }

    var client: any ResourceClient { api.client(as: Self.master) }

    func accounts(as user: UserInfo = .anonymous, of tenant: TenantName = acme) -> AccountClient {
        AccountClient(server: "", http: HandlerClient(handler: handler, user: user), tenant: tenant)
    }

    /// Returns the user of a token according to the other hub; `nil` if it refuses the token.
    func user(of token: IssuedToken) async -> UserInfo? { try? await otherHub.user(ofToken: token.token) }

    func signIn(password: String = TestIdentities.password) async throws -> IssuedToken {
        try await accounts().signIn("ada", password: password)
    }

    func setDisabled(_ isDisabled: Bool) async throws {
        _ = try await client.amend(User.key(namespace: Self.acme.systemNamespace, name: "ada"), by: "test") { _ in
            User.mergePatch { $0.isDisabled = isDisabled }
        }
    }
}

/// Returns the error of a request; `nil` if it succeeds.
func failure<Value>(of request: () async throws -> Value) async -> StatusError? {
    do {
        _ = try await request()
        return nil
    } catch {
        return error as? StatusError
    }
}

private struct HandlerClient: HTTPClient {
    let handler: any RequestHandler
    let user: UserInfo

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        let request = APIRequest(method: request.method, path: request.url, body: request.body, user: user)
        guard case .document(let document) = await handler.handle(request) else { return HTTPResponse(status: 500) }
        return HTTPResponse(status: document.status, body: document.body)
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream { throw StatusError(.badRequest, "no streams") }
}
