import APIServer
import Accounts
import CorbelAPI

extension PageContext {
    /// The user's name within the tenant.
    var ownName: String { TenantName.shortName(ofUser: user.name) }

    func accounts(of tenant: TenantName) -> AccountClient {
        AccountClient(server: Self.baseURL, http: http, tenant: tenant)
    }

    /// Returns the user, team or other account object that the route's parameter `:name` identifies.
    func readAccount<Kind: TypedResource>(_ kind: Kind.Type) async throws -> Kind {
        try await read(kind, in: tenant.systemNamespace, name: parameter("name"))
    }
}
