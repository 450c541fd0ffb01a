import APIServer
import CorbelAPI
import Effects
import Logging
import Networking
import PKI
import ResourceClient
import Synchronization

/// The identity providers of all tenants: one for each IdentityProvider, and the one of the `--oidc-*` options.
final class IdentityProviders: Sendable {
    /// A provider, and its IdentityProvider unless the options configure it.
    struct Source: Sendable {
        var provider: OIDCProvider
        var object: IdentityProvider?

        var tenant: TenantName { object?.tenant ?? .default }
    }

    /// A provider whose keys are being refreshed.
    private struct Running: Sendable {
        var spec: JSONValue
        var clientSecret: String
        var provider: OIDCProvider
        let retirement = Signal()
    }

    /// The same whether or not the tenant exists.
    private static let unavailable = StatusError(
        .notFound, "single sign-on is not set up for this tenant; check its name, or use a password")

    /// The provider of the `--oidc-*` options, which belongs to `default`.
    let configured: OIDCProvider?
    private let store: IdentityStore
    let destinations: DestinationPolicy
    private let logger: Logger
    /// By the UID of the IdentityProvider.
    private let running = Mutex<[String: Running]>([:])
    private let started = AsyncStream.makeStream(of: Running.self)

    init(
        configured: OIDCProvider?, store: IdentityStore, destinations: DestinationPolicy, logger: Logger
    ) {
        self.configured = configured
        self.store = store
        self.destinations = destinations
        self.logger = logger
    }

    // MARK: Users

    /// Returns the user of an ID token; `nil` if no provider has its issuer.
    ///
    /// The token's audience selects the tenant. A token that fits several tenants is refused.
    func user(of token: JSONWebToken) async throws -> UserInfo? {
        guard let source = try await source(of: token) else { return nil }
        let claimed = try await source.provider.user(of: token)
        let prefix = source.provider.configuration.groupsPrefix
        var user = try await identity(claimed.name, claimed.providerGroups, groupsPrefix: prefix, of: source.tenant)
        user.extra = claimed.extra
        return user
    }

    /// Returns the user of a session that began at a provider; `nil` if that provider is no longer the tenant's.
    func user(of session: Session) async throws -> UserInfo? {
        var prefix = IdentityProvider.namePrefix
        if session.providerUID.isEmpty {
            guard let configuration = configured?.configuration, configuration.issuer == session.issuer else {
                return nil
            }
            prefix = configuration.groupsPrefix
        } else {
            guard let object = try await object(of: session.tenant), object.uid == session.providerUID,
                object.issuerURL == session.issuer
            else { return nil }
        }
        return try await identity(session.user, session.providerGroups, groupsPrefix: prefix, of: session.tenant)
    }

    /// Adds the tenant's prefix to a provider's names, and the user's teams to the groups.
    private func identity(
        _ name: String, _ groups: [String], groupsPrefix: String, of tenant: TenantName
    ) async throws -> UserInfo {
        // Only `--oidc-username-prefix` can make this happen, and the user would get the local user's roles.
        guard try await store.find(User.self, name, of: tenant) == nil else {
            throw StatusError(.unauthorized, "\"\(name)\" is the name of a local user; set --oidc-username-prefix")
        }
        let claimed = Set(groups)
        let teams = try await store.list(Team.self, of: tenant).filter { team in
            team.members.contains(name) || team.providerGroups.contains { claimed.contains(groupsPrefix + $0) }
        }
        return UserInfo(name, groups: groups + teams.map(\.name).filter { !claimed.contains($0) }, of: tenant)
    }

    // MARK: Signing in

    /// Returns the name of the provider with which the console's users of `default` can sign in.
    func nameOfDefault() async throws -> String? {
        let issuer = try await object(of: .default)?.issuerURL
        return issuer.map { String($0.dropFirst("https://".count)) }
            ?? configured.flatMap { OIDCSignIn($0, random: store.random) }?.name
    }

    /// Returns the URL of the provider's page, and the secret of the sign-in.
    func startSignIn(to tenant: TenantName) async throws -> (address: String, secret: String) {
        try await signIn(to: tenant).flow.start()
    }

    /// Completes a sign-in, and returns the session to start.
    func completeSignIn(
        to tenant: TenantName, _ query: [(name: String, value: String)], secret: String
    ) async throws -> Session {
        let (source, flow) = try await signIn(to: tenant)
        guard let token = JSONWebToken(try await flow.complete(query, secret: secret)) else { throw Self.unavailable }
        let user = try await source.provider.user(of: token)
        var session = Session(namespace: tenant.systemNamespace, name: "")
        session.user = user.name
        session.providerGroups = user.providerGroups
        session.issuer = source.provider.configuration.issuer
        session.providerUID = source.object?.uid ?? ""
        session.ownerReferences = source.object.map { [OwnerReference(to: $0, isController: false)] } ?? []
        // Fails now if it would fail for every request of the session.
        _ = try await self.user(of: session)
        return session
    }

    private func signIn(to tenant: TenantName) async throws -> (source: Source, flow: OIDCSignIn) {
        var source = tenant == .default ? configured.map { Source(provider: $0) } : nil
        if let object = try await object(of: tenant) { source = try await self.source(of: object) }
        guard let source, let flow = OIDCSignIn(source.provider, random: store.random) else { throw Self.unavailable }
        return (source, flow)
    }

    // MARK: Providers

    private func object(of tenant: TenantName) async throws -> IdentityProvider? {
        try await store.find(IdentityProvider.self, IdentityProvider.objectName, of: tenant)
    }

    private func source(of token: JSONWebToken) async throws -> Source? {
        // The hub's own tokens get here too, and must not cost a list.
        guard let issuer = token.claimedIssuer, issuer.hasPrefix("https://") else { return nil }
        let own = configured.flatMap { $0.isIssuer(of: token) ? Source(provider: $0) : nil }
        if let own, token.claimedAudiences.contains(own.provider.configuration.clientID) { return own }
        var objects = try await store.client.list(IdentityProvider.self).filter {
            !$0.isDeleting && $0.issuerURL == issuer && token.claimedAudiences.contains($0.clientID)
        }
        // Otherwise a tenant could block another one by naming a further audience of its tokens.
        let requesting = objects.filter { $0.clientID == token.claimedParty }
        if !requesting.isEmpty { objects = requesting }
        guard objects.count <= 1 else {
            throw StatusError(.unauthorized, "several tenants use the ID token's client; each needs its own")
        }
        guard let object = objects.first else { return own }
        do {
            // A forged token is refused as if no tenant had its client.
            let source = try await self.source(of: object)
            return await source.provider.hasSigned(token) ? source : own
        } catch let error as StatusError where error.reason == .unauthorized {
            return own
        }
    }

    /// Whether another tenant has the issuer and the client of an IdentityProvider.
    func isTaken(clientOf object: IdentityProvider) async throws -> Bool {
        if isConfigured(issuer: object.issuerURL), configured?.configuration.clientID == object.clientID {
            return object.tenant != .default
        }
        return try await store.client.list(IdentityProvider.self).contains {
            $0.tenant != object.tenant && $0.issuerURL == object.issuerURL && $0.clientID == object.clientID
        }
    }

    /// Whether an issuer is that of the `--oidc-*` options, which alone may be on the hub's own machine.
    func isConfigured(issuer: String) -> Bool { configured?.configuration.issuer == issuer }

    /// Returns the running provider, after starting it if it is new or has changed.
    private func source(of object: IdentityProvider) async throws -> Source {
        let secret = try await clientSecret(of: object)
        let provider = try running.withLock { running -> OIDCProvider in
            let current = running[object.uid]
            if let current, current.spec == object.spec, current.clientSecret == secret { return current.provider }
            let identity = ClientIdentity(caBundle: Array((object.caBundle ?? "").utf8))
            let http: any HTTPClient =
                isConfigured(issuer: object.issuerURL)
                ? try TLSHTTPClient(identity) : RemoteHTTPClient(identity, policy: destinations)
            let provider = OIDCProvider(
                OIDCConfiguration(object, clientSecret: secret), httpClient: http, time: store.time, logger: logger)
            let next = Running(spec: object.spec, clientSecret: secret, provider: provider)
            current?.retirement.send()
            running[object.uid] = next
            started.continuation.yield(next)
            return provider
        }
        return Source(provider: provider, object: object)
    }

    private func clientSecret(of object: IdentityProvider) async throws -> String {
        guard let name = object.secretName else { return "" }
        let secret = try await store.find(Secret.self, name, of: object.tenant)
        guard let bytes = secret?.encodedData[IdentityProvider.secretEntry].flatMap(Base64.decode) else {
            throw StatusError(
                .unauthorized,
                "the Secret that the IdentityProvider names does not exist, or lacks \(IdentityProvider.secretEntry)")
        }
        return String(repairing: bytes).trimmingLineEnd
    }

    /// Refreshes the keys of the IdentityProviders that have been used, until it is cancelled.
    func run() async throws {
        await withDiscardingTaskGroup { group in
            for await next in started.stream {
                // Whatever happens to one tenant's provider must not stop the hub.
                group.addTask { try? await runTogether([next.provider.run, next.retirement.wait]) }
            }
        }
        try Task.checkCancellation()
    }

    /// Stops refreshing the keys of IdentityProviders that are gone.
    func retireDeleted() async throws {
        let known = running.withLock { Set($0.keys) }
        for uid in known.subtracting(try await store.client.list(IdentityProvider.self).map(\.uid)) {
            running.withLock { $0.removeValue(forKey: uid) }?.retirement.send()
        }
    }
}

extension UserInfo {
    fileprivate var providerGroups: [String] { groups.filter { $0 != Self.authenticatedGroup } }
}
