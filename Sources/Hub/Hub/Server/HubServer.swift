public import APIServer
import Audit
import Console
import CorbelAPI
import Daemon
public import Effects
import HTTPServer
import Helm
import HostRegistration
import KubeClient
public import Logging
import PKI
import Packs
import Planning
import Registry
import ResourceClient
public import ResourceStore
import Revisions
import YAML

/// The management plane in one process: API server, registration, health checks and background work.
public struct HubServer: Sendable {
    /// How to reach a hub that has started.
    public struct Readiness: Sendable {
        public var url: String
        public var kubeconfigPath: String
    }

    private let configuration: HubConfiguration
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
        _ configuration: HubConfiguration, files: any FileStore, time: any TimeSource, random: any RandomSource,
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

    /// Checks that the SQLite store of a hub that has served before still exists. Call this after ``prepare()``, and
    /// before opening the store.
    ///
    /// - Throws: `invalid` if the store is gone: an empty one in its place would forget every host and cluster.
    func checkStore() async throws { try await directory.checkStore() }

    private var directory: DataDirectory {
        DataDirectory(path: configuration.dataDirectory, files: files, random: random, time: time)
    }

    /// Serves until it is cancelled, then shuts down gracefully.
    public func run(
        store: any ResourceStore, onReady: @escaping @Sendable (Readiness) async -> Void
    ) async throws {
        try await HubRecord.requireServing(from: store, named: "sqlite:\(configuration.dataDirectory)")
        let ca = try await directory.ca()
        let hostCA = try await directory.hostCA()
        let access = try await access(
            to: store, ClientCertificates(cas: [ca.info], hostCAs: [hostCA.info]))
        let signer = try await directory.signer()
        let registry = try await openRegistry()
        let server = apiServer(store, access, registry, signer: signer)
        let client = server.client(as: Self.systemUser)
        try await BootstrapObjects(client: client).create()
        try await access.bootstrap(client)
        let audit = try await openAudit()
        let monitor = HeartbeatMonitor(heartbeats, client: client, time: time, logger: logger)
        let connections = SiteConnections(time: time)
        let registration = RegistrationHandler(
            client: client, ca: hostCA, time: time, random: random, monitor: monitor,
            budget: hostBudget, revisionKey: try signer.verifier.pem, connections: connections)
        let metrics = RequestMetrics(registry: .hub)
        let fleet = fleetMetrics(client)
        let page = MetricsPage(
            metrics: metrics, store: store, authorizer: access.authorizer, gauges: { await fleet.gauges() })
        let packImporter = RegistryImporter(store: registry, time: time)
        let resolver = try resolver(client, registry, packImporter, ca)
        let router = router(
            server, access, resolver, registration, connections, distribution(registry, client, access), page,
            HealthHandler(store: store, audit: audit, logger: logger))
        let audited = AuditHandler(
            RevocationHandler(ImpersonationHandler(router, authorizer: access.authorizer), client: client), log: audit,
            time: time,
            readOnlyPaths: ConsoleHandler.sessionPaths.union([
                RegistrationHandler.pathPrefix + "heartbeat", SiteConnectionHandler.bytesPath, DryRunVerdict.path,
            ]),
            isRoutine: HubRegistryHandler.isRoutine, hostGroup: HostIdentity.group)
        let identity = identity(of: ca)
        try await identity.warnOfDroppedNames(logger)
        let serving = try await identity.serving()
        let (ports, listening) = AsyncStream.makeStream(of: Int.self)
        let httpServer = try HTTPServer(
            .init(
                host: configuration.host, port: configuration.port, certificate: serving.certificate.bytes,
                privateKey: serving.key.bytes,
                clientCAs: [ca.certificate.bytes, hostCA.certificate.bytes]),
            handler: MetricsHandler(audited, metrics: metrics, time: time), authenticator: access.authenticator,
            logger: logger, onListening: { listening.yield($0) })
        let housekeeping = housekeeping(monitor, server, store, registry, ca, try signer.verifier)
        let controllers = HubControllers(
            client: client, rehearser: rehearser, registry: registry, resolver: resolver,
            catalogs: CatalogSync(client: client, importer: packImporter, time: time, logger: logger),
            housekeeping: configuration.sharesStore ? housekeeping : nil, time: time, random: random, logger: logger)
        // Services stop in reverse order: the HTTP server before what handles requests, and the audit log last.
        try await run([
            .cancelling("audit log", audit.run),
            .cancelling("access control") { try await access.run(client) },
            .cancelling("watch timers", server.run),
            .cancelling("fleet metrics", fleet.run),
            .cancelling("heartbeat monitor") { try await monitor.run() },
            configuration.sharesStore ? nil : .cancelling("housekeeping", housekeeping.run),
            .signalling("controllers") { try await controllers.run(until: $0) },
            .cancelling("HTTP server", httpServer.run),
            .cancelling("serving certificate") {
                for await port in ports {
                    try await announce(identity, serving.certificate, on: httpServer, port: port, onReady)
                }
            },
        ])
    }

    /// Runs `services` until the task is cancelled. It is an error if one of them returns earlier.
    private func run(_ services: [NamedService?]) async throws {
        do {
            try await runServices(services, logger: logger)
        } catch let error where Task.isCancelled {
            // The hub tolerates being killed, so an incomplete shutdown is no failure.
            logger.debug("the hub has shut down", metadata: ["error": "\(error)"])
            throw CancellationError()
        }
        throw StatusError(.internalError, "a component of the hub stopped unexpectedly; see the log for details")
    }

    private func openRegistry() async throws -> Registry {
        if let bucket = configuration.bucket {
            return Registry(storage: try await bucket.open(files: files, time: time), time: time, random: random)
        }
        if configuration.sharesStore {
            logger.warning("the registry is in the data directory; pass --registry-bucket before you add another hub")
        }
        return Registry(directory: directory.registryPath, files: files, time: time, random: random)
    }

    private func resolver(
        _ client: any ResourceClient, _ registry: Registry, _ importer: RegistryImporter, _ ca: CertificateAuthority
    ) throws -> HubResolver {
        // Unlike the signing keys, the CA's key lasts as long as the hub. Its backups and its peers have it too.
        HubResolver(
            client: client, registry: registry, importer: importer, helm: Helm.installed,
            secret: try ca.privateKey.bytes, time: time)
    }

    private func distribution(
        _ registry: Registry, _ client: any ResourceClient, _ access: AccessControl
    ) -> HubRegistryHandler {
        let bandwidth = ImageBandwidth(
            total: configuration.imageRate, perSite: configuration.imageRatePerSite, time: time)
        return HubRegistryHandler(
            registry: registry, bandwidth: bandwidth, client: client, authorizer: access.authorizer)
    }

    private func router(
        _ server: APIServer, _ access: AccessControl, _ resolver: HubResolver, _ registration: RegistrationHandler,
        _ connections: SiteConnections, _ distribution: HubRegistryHandler, _ metrics: MetricsPage,
        _ health: HealthHandler
    ) -> PathRouter {
        let dryRuns = SiteDryRunHandler(
            resolver.checker.dryRuns, client: resolver.client, authorizer: access.authorizer, time: time)
        let relay = SiteConnectionHandler(
            connections, client: server.client(as: Self.systemUser), authorizer: access.authorizer, time: time)
        return PathRouter([
            "/": ConsoleRedirectHandler(
                OpenRequestLimitHandler(ConcurrencyLimitHandler(server), limit: Self.openRequestLimit)),
            ConsoleHandler.pathPrefix: OpenRequestLimitHandler(console(server, access), limit: Self.pageLimit),
            RegistryHandler.pathPrefix: OpenRequestLimitHandler(distribution, limit: Self.transferLimit),
            PlanningClient.pathPrefix: OpenRequestLimitHandler(
                PlanningHandler(resolver: resolver, authorizer: access.authorizer), limit: { _ in 8 }),
            // The response has all revisions of a cluster, which may take up more than a hundred megabytes.
            PivotHandler.pathPrefix: OpenRequestLimitHandler(
                ConcurrencyLimitHandler(
                    PivotHandler(client: server.client(as: Self.systemUser), budget: hostBudget), width: 4),
                limit: { _ in 2 }),
            RegistrationHandler.pathPrefix: registration,
            // Separate limits, so that opening connections cannot block sending on existing ones.
            SiteConnectionHandler.pathPrefix: OpenRequestLimitHandler(relay, limit: Self.connectionLimit),
            SiteConnectionHandler.bytesPath: OpenRequestLimitHandler(relay, limit: Self.connectionLimit),
            DryRunVerdict.path: OpenRequestLimitHandler(dryRuns, limit: { _ in 4 }),
            "/livez": health, "/healthz": health, "/readyz": health,
            "/metrics": metrics,
        ])
    }

    /// Returns a user's limit of concurrent console requests. All anonymous clients share one limit.
    private static func pageLimit(of user: UserInfo) -> Int { user.isAnonymous ? 1000 : 20 }

    /// Returns a user's limit of concurrent API requests. A host needs only a few; a controller may watch thousands of
    /// objects individually.
    private static func openRequestLimit(of user: UserInfo) -> Int { HostIdentity(user) == nil ? 20_000 : 100 }

    /// Returns a user's limit of concurrent requests to the registry. Each holds a chunk of a blob in memory.
    private static func transferLimit(of user: UserInfo) -> Int { user.isAnonymous ? 1000 : 100 }

    /// Returns how many connections to sites a user or a host may have open. An agent opens 16.
    private static func connectionLimit(of user: UserInfo) -> Int { 100 }

    private func openAudit() async throws -> AuditLog {
        try await AuditLog.open(
            AuditDirectory(path: directory.auditPath), files: files, time: time, version: configuration.version,
            logger: logger)
    }

    private func identity(of ca: CertificateAuthority) -> HubIdentity {
        HubIdentity(
            directory: directory, ca: ca,
            ownNames: ["localhost", "127.0.0.1", "::1", configuration.host],
            alternativeNames: configuration.alternativeNames)
    }

    private func fleetMetrics(_ client: any ResourceClient) -> FleetMetrics {
        FleetMetrics(
            Reflector(client: client, time: time, logger: logger), directory: directory,
            hasOwnStore: !configuration.sharesStore)
    }

    private func housekeeping(
        _ monitor: HeartbeatMonitor, _ server: APIServer, _ store: any ResourceStore, _ registry: Registry,
        _ ca: CertificateAuthority, _ revisionKey: SignatureVerifier
    ) -> Housekeeping {
        let client = server.client(as: Self.systemUser)
        return Housekeeping(
            monitor: monitor, collector: GarbageCollector(server: server, logger: logger),
            compactor: HistoryCompactor(store: store, time: time, logger: logger),
            events: EventCleaner(client: client, time: time, logger: logger),
            signingRequests: SigningRequestCleaner(client: client, time: time, logger: logger),
            hostRequests: HostRequestCleaner(client: client, time: time, logger: logger),
            clientCertificates: ClientCertificateSigner(
                ca: ca, client: client, time: time, random: random, logger: logger),
            revisions: RevisionSigner(client: client, key: revisionKey, time: time, logger: logger),
            blobs: { try await BlobCollector(registry: registry, client: client).run(time: time, logger: logger) })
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
        var heartbeats = HeartbeatMonitor.Configuration(
            timeout: configuration.heartbeatTimeout, isShared: configuration.sharesStore)
        guard heartbeats.isShared else { return heartbeats }
        // Heartbeats to other hubs become visible only with their checkpoints, so several checkpoints must fit into the
        // timeout.
        heartbeats.checkInterval = min(heartbeats.checkInterval, heartbeats.timeout / 10)
        heartbeats.checkpointInterval = min(heartbeats.checkpointInterval, heartbeats.timeout / 5)
        return heartbeats
    }

    private func apiServer(
        _ store: any ResourceStore, _ access: AccessControl, _ registry: Registry, signer: Signer
    ) -> APIServer {
        let serverConfiguration = APIServer.Configuration(
            registry: .hub, authorizer: access.authorizer,
            plugins: HubAdmission.plugins(access, signer: signer, hostBudget, files: files, time: time)
                + [NewProjectAdmission(registry: registry, client: access.reader), PackAdmission(registry: registry)]
                + [HostSystemAdmission(client: access.reader, registry: registry)]
                + plugins,
            version: configuration.version,
            tokenReviewer: { [authenticator = access.authenticator] in try await authenticator.user(ofToken: $0) },
            readYAML: { try JSONValue(yaml: $0) })
        return APIServer(serverConfiguration, store: store, clock: time, random: random)
    }

    /// Returns the host for the administrator's kubeconfig. For a wildcard listen address, prefers an external name.
    private func reachableHost(_ identity: HubIdentity) async throws -> String {
        guard ["0.0.0.0", "::"].contains(configuration.host) else { return configuration.host }
        return try await identity.externalNames().first { !$0.hasPrefix("*") } ?? "127.0.0.1"
    }

    /// Writes the administrator's kubeconfig, calls `onReady`, and then renews the certificates until it is cancelled.
    private func announce(
        _ identity: HubIdentity, _ current: PEM, on httpServer: HTTPServer, port: Int,
        _ onReady: @Sendable (Readiness) async -> Void
    ) async throws {
        let host = try await reachableHost(identity)
        let url = "https://\(SocketEndpoint(host: host, port: port))"
        // An error here is fatal: without the kubeconfig, the administrator cannot reach the hub.
        try await identity.writeKubeconfig(server: url)
        await onReady(Readiness(url: url, kubeconfigPath: identity.directory.kubeconfigPath))
        try await identity.renew(current, server: url, logger: logger) { certificate, key in
            try httpServer.replaceCertificate(certificate.bytes, privateKey: key.bytes)
        }
    }
}

extension HubServer {
    /// Returns a privileged client for `store` that bypasses the hub's admission plugins.
    static func client(
        of store: any ResourceStore, time: any TimeSource, random: any RandomSource, version: String
    ) -> any ResourceClient {
        APIServer(
            .init(registry: .hub, authorizer: MastersAuthorizer(), version: version), store: store, clock: time,
            random: random
        ).client(as: systemUser)
    }
}
