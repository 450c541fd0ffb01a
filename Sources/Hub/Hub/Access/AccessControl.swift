import APIMachinery
import APIServer
import CorbelAPI
import Effects
import HostRegistration
import ClusterControllers
import Logging
import PKI
import ResourceClient
import ResourceStore

/// Authentication and authorization at the hub: certificates and tokens, roles, and the permissions of hosts.
struct AccessControl: Sendable {
    let authenticator: HubAuthenticator
    /// Combines `system:masters`, roles, and the small set of permissions that a host has. Roles give hosts access to
    /// paths only: a role that is bound to all authenticated users does not include hosts.
    let authorizer: any Authorizer
    let admission: RoleAdmission
    /// Reads objects without authorization, for decisions that are made before the server exists.
    let reader: any ResourceClient

    private let cache: RoleCache
    private let time: any TimeSource
    private let logger: Logger

    init(
        store: any ResourceStore, reader: any ResourceClient, tokens: AccessTokenVerifier,
        certificates: ClientCertificates, provider: OIDCProvider?,
        time: any TimeSource, logger: Logger
    ) {
        self.time = time
        self.logger = logger
        self.reader = reader
        cache = RoleCache(store: store, time: time, logger: logger)
        authenticator = HubAuthenticator(
            certificates: certificates, tokens: tokens, provider: provider, time: time)
        let hosts = HostAuthorizer(isRestored: \.isRestored) { try await reader.find($0) }
        authorizer = UnionAuthorizer([
            MastersAuthorizer(), RoleAuthorizer(cache: cache, confinedGroups: [HostIdentity.group]), hosts,
        ])
        admission = RoleAdmission(cache: cache, authorizer: authorizer)
    }

    /// Updates the roles that come with a hub, and loads all roles. Runs before the first request.
    func bootstrap(_ client: any ResourceClient) async throws {
        try await RoleBootstrap(client: client, defaults: DefaultRoles(for: .hub)).run()
        do {
            try await aggregator(client).settle()
        } catch let error as StatusError {
            // The aggregator tries again while the hub runs; until then, the roles stay as they are.
            logger.warning("cannot aggregate roles: \(error.message)")
        }
        try await cache.load()
    }

    /// Follows changes to roles, and to the keys of the OpenID Connect provider, until it is cancelled.
    func run(_ client: any ResourceClient) async throws {
        try await runTogether([cache.run, aggregator(client).run, authenticator.provider?.run])
    }

    private func aggregator(_ client: any ResourceClient) -> RoleAggregator {
        RoleAggregator(client: client, time: time, logger: logger)
    }
}
