import APIMachinery
import APIServer
import ClusterControllers
import CorbelAPI
import Effects
import HostRegistration
import Identity
import Logging
import PKI
import ResourceClient
import ResourceStore

/// Authentication and authorization at the hub: certificates and tokens, roles, and the permissions of hosts.
struct AccessControl: Sendable {
    let authenticator: HubAuthenticator
    let identities: IdentityService
    /// Combines `system:masters`, RBAC, `MemberAuthorizer` and `HostAuthorizer`. RBAC grants hosts nothing, not even
    /// through a binding to `system:authenticated`.
    let authorizer: any Authorizer
    let hosts: HostAuthorizer
    let admission: RoleAdmission
    /// A privileged client that bypasses the admission plugins, for use by authorization and admission themselves.
    let reader: any ResourceClient

    private let cache: RoleCache
    private let time: any TimeSource
    private let logger: Logger

    init(
        store: any ResourceStore, reader: any ResourceClient, tokens: AccessTokenVerifier,
        certificates: ClientCertificates, provider: OIDCProvider?, destinations: DestinationPolicy,
        passwordCost: PasswordHash.Cost,
        time: any TimeSource, random: any RandomSource, logger: Logger
    ) {
        self.time = time
        self.logger = logger
        self.reader = reader
        cache = RoleCache(store: store, time: time, logger: logger)
        hosts = HostAuthorizer(objects: ObjectCache(store: store, registry: .hub), isRestored: \.isRestored)
        let roles = RoleAuthorizer(cache: cache, confinedGroups: [HostIdentity.group])
        authorizer = UnionAuthorizer([
            MastersAuthorizer(), roles, MemberAuthorizer(roles: roles), hosts,
        ])
        admission = RoleAdmission(cache: cache, authorizer: authorizer)
        identities = IdentityService(
            store: store, client: reader, authorizer: authorizer, provider: provider, destinations: destinations,
            passwordCost: passwordCost,
            time: time, random: random, logger: logger)
        authenticator = HubAuthenticator(certificates: certificates, tokens: tokens, identities: identities, time: time)
    }

    /// Reconciles the default roles and fills the role cache. Call this before serving the first request.
    func bootstrap(_ client: any ResourceClient) async throws {
        try await RoleBootstrap(client: client, defaults: DefaultRoles(for: .hub)).run()
        do {
            try await aggregator(client).reconcile()
        } catch let error as StatusError {
            // Not fatal: `RoleAggregator.run()` retries while the hub runs.
            logger.warning("cannot aggregate roles", metadata: ["error": "\(error)"])
        }
        try await cache.load()
    }

    /// Keeps the role cache, aggregated roles and identities up to date until it is cancelled.
    func run(_ client: any ResourceClient) async throws {
        try await runTogether([cache.run, aggregator(client).run, identities.run])
    }

    /// Serves the requests about passwords, sessions and API keys.
    var accounts: any RequestHandler { identities.accounts { try await authenticator.unscopedUser(ofToken: $0) } }

    private func aggregator(_ client: any ResourceClient) -> RoleAggregator {
        RoleAggregator(client: client, time: time, logger: logger)
    }
}
