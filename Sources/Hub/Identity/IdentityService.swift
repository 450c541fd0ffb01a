public import APIServer
import Accounts
import Components
import CorbelAPI
public import Effects
public import Logging
public import PKI
public import ResourceClient
public import ResourceStore

/// Local users, teams, API keys, sessions and identity providers: who a bearer token stands for, and the requests and
/// rules that manage them. Any number of hubs can run one on the same store.
public struct IdentityService: Sendable {
    /// How long a stream can outlive its credential.
    static let streamCheckInterval = Duration.seconds(30)
    private static let cleanupInterval = Duration.seconds(300)

    let credentials: Credentials
    let administrator: FirstAdministrator
    private let escalation: EscalationCheck
    private let streams = OpenStreams()
    private let logger: Logger

    /// - Parameters:
    ///   - client: A privileged client for `store` that bypasses the hub's admission plugins.
    ///   - provider: The provider of the `--oidc-*` options.
    ///   - destinations: Where the providers of tenants may be.
    ///   - passwordCost: The cost of the hashes of new passwords.
    public init(
        store: any ResourceStore, client: any ResourceClient, authorizer: any Authorizer, provider: OIDCProvider?,
        destinations: DestinationPolicy, passwordCost: PasswordHash.Cost, time: any TimeSource,
        random: any RandomSource, logger: Logger
    ) {
        let identities = IdentityStore(store: store, client: client, time: time, random: random)
        let providers = IdentityProviders(
            configured: provider, store: identities, destinations: destinations, logger: logger)
        credentials = Credentials(store: identities, providers: providers)
        let passwords = Passwords(
            store: identities, credentials: credentials, hasher: PasswordHasher(cost: passwordCost))
        administrator = FirstAdministrator(
            store: identities, passwords: passwords, authorizer: authorizer,
            codes: PrivateRecords(store: store, prefix: "/.setup-codes/"))
        escalation = EscalationCheck(store: identities, authorizer: authorizer)
        self.logger = logger
    }

    /// Returns the user of an API key, a session or an ID token; `nil` if the text is none of these.
    ///
    /// - Throws: `unauthorized` if it is one, but not valid.
    public func user(ofToken text: String) async throws -> UserInfo? {
        if let token = BearerToken(text) { return try await credentials.user(of: token) }
        guard let token = JSONWebToken(text) else { return nil }
        return try await credentials.providers.user(of: token)
    }

    /// The admission of Users, Teams, APIKeys, Sessions and IdentityProviders.
    public var admission: any AdmissionPlugin { IdentityAdmission(credentials: credentials, escalation: escalation) }

    /// Returns the handler of the paths below `AccountAPI.pathPrefix`.
    ///
    /// - Parameter userOfToken: Returns the user of any bearer token that the hub accepts.
    public func accounts(userOfToken: @escaping @Sendable (String) async throws -> UserInfo) -> any RequestHandler {
        let attempts = RateLimiter(30, perSecond: 0.5, userLimit: 10_000, time: credentials.store.time)
        let signIns = SignIns(
            passwords: administrator.passwords, administrator: administrator, userOfToken: userOfToken,
            attempts: attempts)
        return AccountHandler(signIns: signIns, escalation: escalation)
    }

    /// Returns a handler whose streams end within 30 seconds after their API key or session does, or after their
    /// user's teams have changed.
    public func endingStreams(of next: any RequestHandler) -> any RequestHandler {
        OpenStreams.Handler(next: next, open: streams)
    }

    /// Returns a new one-time code for the console's setup page; `nil` if an administrator exists.
    public func setupCodeIfNeeded() async throws -> String? {
        guard try await administrator.isNeeded() else { return nil }
        return try await administrator.createCode().token
    }

    /// Refreshes the providers' keys, ends streams and removes what has expired, until it is cancelled.
    public func run() async throws {
        let (providers, time) = (credentials.providers, credentials.store.time)
        try await runTogether([
            providers.run, providers.configured?.run,
            {
                try await runPeriodically(
                    to: "end the streams of revoked credentials", every: Self.streamCheckInterval, time: time,
                    logger: logger, endStreams)
            },
            {
                try await runPeriodically(
                    to: "remove expired sessions", every: Self.cleanupInterval, time: time, logger: logger, cleanUp)
            },
        ])
    }

    func endStreams() async throws { try await streams.end(unless: isCurrent) }

    /// Returns whether the credential that a user has presented earlier would still give the same identity.
    public func isCurrent(_ user: UserInfo) async throws -> Bool {
        // Certificates and ID tokens cannot be revoked.
        guard CredentialID(extra: user.extra) != nil else { return true }
        do {
            return try await credentials.isCurrent(user)
        } catch let error as StatusError where error.reason == .unauthorized {
            return false
        }
    }

    func cleanUp() async throws {
        try await credentials.removeExpired()
        try await administrator.removeExpiredCodes()
        try await credentials.providers.retireDeleted()
    }
}
