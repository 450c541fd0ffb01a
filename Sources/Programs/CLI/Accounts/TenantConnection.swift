import Accounts
import CorbelAPI
import KubeClient
import ResourceClient

/// A connection to a hub, for the users and credentials of one tenant.
struct TenantConnection: Sendable {
    let server: String
    let client: KubeClient
    let accounts: AccountClient
    let tenant: TenantName
    /// The name of the connection's user without the tenant's prefix; `nil` for a user of another tenant.
    let ownName: String?

    /// Returns the objects of a kind in the tenant's system namespace.
    func list<Kind: TypedResource>(_: Kind.Type) async throws -> [Kind] {
        try await client.list(Kind.self, namespace: tenant.systemNamespace)
    }

    func key<Kind: TypedResource>(_: Kind.Type, _ name: String) -> ObjectKey {
        Kind.key(namespace: tenant.systemNamespace, name: name)
    }
}

extension CommandContext {
    /// Opens the connection that the options select for the duration of `body`, and returns the exit code 0.
    func inTenant(_ options: AccountOptions, _ body: (TenantConnection) async throws -> Void) async throws -> Int32 {
        try await connected(options.global) { connection in
            let user = try await connection.client.userName()
            let tenant = options.tenant.map { TenantName($0) } ?? TenantName(ofUser: user)
            try await body(
                TenantConnection(
                    server: connection.server, client: connection.client.using(.hub),
                    accounts: AccountClient(server: connection.server, http: connection.httpClient, tenant: tenant),
                    tenant: tenant,
                    ownName: tenant == TenantName(ofUser: user) ? TenantName.shortName(ofUser: user) : nil))
            return 0
        }
    }
}
