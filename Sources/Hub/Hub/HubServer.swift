public import APIServer
import Audit
import Console
import CorbelAPI
public import Effects
import HTTPServer
import Networking
import HostRegistration
import KubeClient
public import Logging
import PKI
import ResourceClient
public import ResourceStore
import ServiceLifecycle
import YAML

/// The management plane in one process: API server, registration, health checks and background work.
public struct HubServer: Sendable {
    public struct Configuration: Sendable {
        public var dataDirectory: String
        public var host: String
        public var port: Int
        /// Further names and addresses under which clients reach the hub. If empty, those of the last start that
        /// had any apply.
        public var alternativeNames: [String]
        /// The time after which a silent host is unreachable.
        public var heartbeatTimeout: Duration
        public var version: String
        /// Whether other hubs serve from the same store. Each of them serves the API; the one that holds the lease
        /// does what only one may do, such as reconciling.
        public var sharesStore: Bool
        /// The address at which the other hubs reach this one. With it, they copy system images from each other.
        public var advertisedAddress: SocketEndpoint?
        /// The limit for sending system images to all hosts together, in megabits per second; `nil` for no limit.
        public var imageRate: Double?
        /// The limit for sending system images to the hosts of one cluster, in megabits per second.
        public var imageRatePerSite: Double?

        public init(
            dataDirectory: String, host: String, port: Int, alternativeNames: [String] = [],
            heartbeatTimeout: Duration = .seconds(300), version: String, sharesStore: Bool = false,
            advertisedAddress: SocketEndpoint? = nil, imageRate: Double? = nil, imageRatePerSite: Double? = nil
        ) {
            self.dataDirectory = dataDirectory
            self.host = host
            self.port = port
            self.alternativeNames = alternativeNames
            self.heartbeatTimeout = heartbeatTimeout
            self.version = version
            self.sharesStore = sharesStore
            self.advertisedAddress = advertisedAddress
            self.imageRate = imageRate
            self.imageRatePerSite = imageRatePerSite
        }
    }

    /// What users need to know once the hub serves.
    public struct Readiness: Sendable {
        public var url: String
        public var kubeconfigPath: String
    }

    private let configuration: Configuration
    private let files: any FileStore
    private let time: any TimeSource
    private let random: any RandomSource
    private let plugins: [any AdmissionPlugin]
    private let rehearser: (any UpdateRehearser)?
    private let provider: OIDCProvider?
    private let logger: Logger
    private let hostBudget: HostWriteBudget

    /// - Parameters:
    ///   - rehearser: Rehearses updates before they are approved; without it, updates have no forecast.
    ///   - provider: The OpenID Connect provider whose users are accepted, in addition to the hub's own.
    public init(
        _ configuration: Configuration, files: any FileStore, time: any TimeSource, random: any RandomSource,
        plugins: [any AdmissionPlugin] = [], rehearser: (any UpdateRehearser)? = nil, provider: OIDCProvider? = nil,
        logger: Logger
    ) {
        self.configuration = configuration
        self.files = files
        self.time = time
        self.random = random
        self.plugins = plugins
        self.rehearser = rehearser
        self.provider = provider
        self.logger = logger
        hostBudget = HostWriteBudget(time: time)
    }

    /// The user as which the server itself and its reconcilers act.
    public static let systemUser = UserInfo(name: "system:corbel", groups: [UserInfo.mastersGroup])

    /// Creates the data directory, or checks it. Call this before opening the store in it.
    public func prepare() async throws { try await directory.prepare() }

    /// Checks that the store from which this directory has served still exists. Call this after ``prepare()``, and
    /// before opening a store in files.
    ///
    /// - Throws: `invalid` if the store is gone: an empty one in its place would forget every host and cluster.
    public func checkStore() async throws { try await directory.checkStore() }

    private var directory: DataDirectory {
        DataDirectory(path: configuration.dataDirectory, files: files, random: random, time: time)
    }

    /// Serves until it is cancelled.
    public func run(
        store: any ResourceStore, onReady: @escaping @Sendable (Readiness) async -> Void
    ) async throws {
        try await HubRecord.requireServing(from: store, named: "sqlite:\(configuration.dataDirectory)")
        let authority = try await directory.authority()
        let hostAuthority = try await directory.hostAuthority()
        let access = try await access(
            to: store, ClientCertificates(authorities: [authority.info], hostAuthorities: [hostAuthority.info]))
        let signer = try await directory.signer()
        let server = apiServer(store, access, signer: signer)
        let client = server.client(as: Self.systemUser)
        try await BootstrapObjects(client: client).create()
        try await access.bootstrap(client)
        let audit = try await openAudit()
        let monitor = HeartbeatMonitor(heartbeats, client: client, time: time, logger: logger)
        let connections = SiteConnections(time: time)
        let registration = RegistrationHandler(
            client: client, authority: hostAuthority, time: time, random: random, monitor: monitor,
            budget: hostBudget, revisionKey: try signer.verifier.pem, connections: connections)
        let metrics = RequestMetrics(registry: .hub)
        let fleet = fleetMetrics(client)
        let peers = try await peers(client, authority)
        let images = images(client, access, peers)
        let page = MetricsPage(
            metrics: metrics, store: store, authorizer: access.authorizer, gauges: { await fleet.gauges() })
        let router = router(
            server, access, registration, connections, images, page,
            HealthHandler(store: store, audit: audit, logger: logger))
        let audited = AuditHandler(
            RevocationHandler(ImpersonationHandler(router, authorizer: access.authorizer), client: client), log: audit,
            time: time,
            readOnlyPaths: ConsoleHandler.sessionPaths.union([
                RegistrationHandler.pathPrefix + "heartbeat", SiteConnectionHandler.bytesPath,
            ]),
            hostGroup: HostIdentity.group)
        let identity = identity(of: authority)
        try await identity.warnOfDroppedNames(logger)
        let serving = try await identity.serving()
        let (ports, listening) = AsyncStream.makeStream(of: Int.self)
        let front = try HTTPServer(
            .init(
                host: configuration.host, port: configuration.port, certificate: serving.certificate.bytes,
                privateKey: serving.key.bytes,
                clientAuthorities: [authority.certificate.bytes, hostAuthority.certificate.bytes]),
            handler: MetricsHandler(audited, metrics: metrics, time: time), authenticator: access.authenticator,
            logger: logger, onListening: { listening.yield($0) })
        let housekeeping = housekeeping(monitor, server, store, authority, try signer.verifier)
        let controllers = HubControllers(
            client: client, rehearser: rehearser, images: images,
            housekeeping: configuration.sharesStore ? housekeeping : nil, time: time, random: random, logger: logger)
        try await runTogether([
            front.run, server.run, { try await monitor.run() },
            {
                for await port in ports {
                    try await announce(identity, serving.certificate, on: front, port: port, onReady)
                }
            },
            configuration.sharesStore ? nil : housekeeping.run, controllers.run, { try await access.run(client) },
            audit.run, fleet.run, peers?.run,
        ])
        // Every part runs for as long as the hub does. One that ends by itself is a fault, and ends the others too.
        try Task.checkCancellation()
        throw StatusError(.internalError, "a component of the hub stopped unexpectedly; see the log for details")
    }

    /// Returns the other hubs from which this one copies system images; `nil` if it does not.
    private func peers(_ client: any ResourceClient, _ authority: CertificateAuthority) async throws -> PeerHubs? {
        guard let address = configuration.advertisedAddress else { return nil }
        try await files.makeDirectory(directory.imagePath, mode: 0o700)
        let httpClient = try TLSHTTPClient(ClientIdentity(authorities: authority.certificate.bytes), isPatient: false)
        return PeerHubs(
            address: address, files: files, httpClient: httpClient, signer: try await directory.tokenSigner(), client: client,
            time: time, random: random, logger: logger)
    }

    private func images(_ client: any ResourceClient, _ access: AccessControl, _ peers: PeerHubs?) -> ImageRegistry {
        let bandwidth = ImageBandwidth(
            total: configuration.imageRate, perSite: configuration.imageRatePerSite, time: time)
        return ImageRegistry(
            directory: directory.imagePath, files: files, bandwidth: bandwidth, client: client,
            authorizer: access.authorizer, peers: peers)
    }

    private func router(
        _ server: APIServer, _ access: AccessControl, _ registration: RegistrationHandler,
        _ connections: SiteConnections, _ images: ImageRegistry, _ metrics: MetricsPage, _ health: HealthHandler
    ) -> PathRouter {
        let relay = SiteConnectionHandler(
            connections, client: server.client(as: Self.systemUser), authorizer: access.authorizer, time: time)
        return PathRouter([
            "/": ConsoleRedirectHandler(
                OpenRequestLimitHandler(ConcurrencyLimitHandler(server), limit: Self.openRequestLimit)),
            ConsoleHandler.pathPrefix: OpenRequestLimitHandler(console(server, access), limit: Self.pageLimit),
            ImageRegistry.pathPrefix: OpenRequestLimitHandler(images, limit: Self.openRequestLimit),
            // The response has all revisions of a cluster, which may take up more than a hundred megabytes.
            PivotHandler.pathPrefix: OpenRequestLimitHandler(
                ConcurrencyLimitHandler(
                    PivotHandler(client: server.client(as: Self.systemUser), budget: hostBudget), width: 4),
                limit: { _ in 2 }),
            RegistrationHandler.pathPrefix: registration,
            // Separate limits, so that a new connection cannot keep others from sending.
            SiteConnectionHandler.pathPrefix: OpenRequestLimitHandler(relay, limit: Self.connectionLimit),
            SiteConnectionHandler.bytesPath: OpenRequestLimitHandler(relay, limit: Self.connectionLimit),
            "/livez": health, "/healthz": health, "/readyz": health,
            "/metrics": metrics,
        ])
    }

    /// Returns how many pages of the console a user may wait for. All who have not signed in count as one user.
    private static func pageLimit(of user: UserInfo) -> Int { user.isAnonymous ? 1000 : 20 }

    /// Returns how many requests a user may have open at the API, and how many downloads of images. A host needs a few.
    /// A program may watch each of thousands of objects.
    private static func openRequestLimit(of user: UserInfo) -> Int { HostIdentity(user) == nil ? 20_000 : 100 }

    /// Returns how many connections to sites a user or a host may have open. An agent opens 16.
    private static func connectionLimit(of user: UserInfo) -> Int { 100 }

    private func openAudit() async throws -> AuditLog {
        try await AuditLog.open(
            AuditDirectory(path: directory.auditPath), files: files, time: time, version: configuration.version,
            logger: logger)
    }

    private func identity(of authority: CertificateAuthority) -> HubIdentity {
        HubIdentity(
            directory: directory, authority: authority,
            ownNames: ["localhost", "127.0.0.1", "::1", configuration.host]
                + [configuration.advertisedAddress?.host].compactMap(\.self),
            alternativeNames: configuration.alternativeNames)
    }

    private func fleetMetrics(_ client: any ResourceClient) -> FleetMetrics {
        FleetMetrics(
            Reflector(client: client, time: time, logger: logger), directory: directory,
            hasOwnStore: !configuration.sharesStore)
    }

    private func housekeeping(
        _ monitor: HeartbeatMonitor, _ server: APIServer, _ store: any ResourceStore,
        _ authority: CertificateAuthority, _ revisionKey: SignatureVerifier
    ) -> Housekeeping {
        let client = server.client(as: Self.systemUser)
        return Housekeeping(
            monitor: monitor, collector: GarbageCollector(server: server, logger: logger),
            compactor: HistoryCompactor(store: store, time: time, logger: logger),
            events: EventCleaner(client: client, time: time, logger: logger),
            signingRequests: SigningRequestCleaner(client: client, time: time, logger: logger),
            hostRequests: HostRequestCleaner(client: client, time: time, logger: logger),
            clientCertificates: ClientCertificateSigner(
                authority: authority, client: client, time: time, random: random, logger: logger),
            revisions: RevisionSigner(client: client, key: revisionKey, time: time, logger: logger))
    }

    private func console(_ server: APIServer, _ access: AccessControl) -> ConsoleHandler {
        ConsoleHandler(
            client: { server.client(as: $0) }, userOfToken: { try await access.authenticator.user(ofToken: $0) },
            provider: provider.flatMap { OIDCSignIn($0, random: random) }, time: time)
    }

    private func access(
        to store: any ResourceStore, _ certificates: ClientCertificates
    ) async throws -> AccessControl {
        AccessControl(
            store: store,
            reader: Self.client(of: store, time: time, random: random, version: configuration.version),
            tokens: AccessTokenVerifier(try await directory.tokenSigner().verifier), certificates: certificates,
            provider: provider, time: time, logger: logger)
    }

    private var heartbeats: HeartbeatMonitor.Configuration {
        let timeout = configuration.heartbeatTimeout
        guard configuration.sharesStore else { return .init(timeout: timeout) }
        // Heartbeats that other hubs receive arrive with checkpoints, so several of these have to fit
        // into the timeout.
        return .init(
            timeout: timeout, checkInterval: min(.seconds(5), timeout / 10),
            checkpointInterval: min(.seconds(60), timeout / 5), isShared: true)
    }

    private func apiServer(_ store: any ResourceStore, _ access: AccessControl, signer: Signer) -> APIServer {
        let serverConfiguration = APIServer.Configuration(
            registry: .hub, authorizer: access.authorizer,
            plugins: HubAdmission.plugins(access, signer: signer, hostBudget, files: files, time: time)
                + plugins,
            version: configuration.version,
            tokenReviewer: { [authenticator = access.authenticator] in try await authenticator.user(ofToken: $0) },
            readYAML: { try JSONValue(yaml: $0) })
        return APIServer(serverConfiguration, store: store, clock: time, random: random)
    }

    /// Returns the host at which the administrator reaches the hub, also from other machines if it listens there.
    private func reachableHost(_ identity: HubIdentity) async throws -> String {
        guard ["0.0.0.0", "::"].contains(configuration.host) else { return configuration.host }
        return try await identity.otherNames().first { !$0.hasPrefix("*") } ?? "127.0.0.1"
    }

    /// Announces the address of the hub, and keeps its certificates valid from then on.
    private func announce(
        _ identity: HubIdentity, _ shown: PEM, on front: HTTPServer, port: Int,
        _ onReady: @Sendable (Readiness) async -> Void
    ) async throws {
        let host = try await reachableHost(identity)
        let url = "https://\(SocketEndpoint(host: host, port: port))"
        // A hub that cannot be found is of no use, so an error here ends it.
        try await identity.writeKubeconfig(server: url)
        await onReady(Readiness(url: url, kubeconfigPath: identity.directory.kubeconfigPath))
        try await identity.renew(shown, server: url, logger: logger) { certificate, key in
            try front.show(certificate: certificate.bytes, privateKey: key.bytes)
        }
    }
}

extension HubServer {
    /// Returns a client with full access to the objects in a store, for what has to read them before the server exists.
    static func client(
        of store: any ResourceStore, time: any TimeSource, random: any RandomSource, version: String
    ) -> any ResourceClient {
        APIServer(
            .init(registry: .hub, authorizer: MastersAuthorizer(), version: version), store: store, clock: time,
            random: random
        ).client(as: systemUser)
    }
}

/// The objects that exist from the start: the namespaces `default` and `kube-system`.
struct BootstrapObjects: Sendable {
    let client: any ResourceClient

    func create() async throws {
        for name in ["default", "kube-system"] {
            do {
                _ = try await client.create(Namespace(name: name), by: "corbel")
            } catch let error as StatusError where error.reason == .alreadyExists {
                continue
            }
        }
    }
}
