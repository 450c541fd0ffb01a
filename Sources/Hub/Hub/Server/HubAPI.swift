import APIServer
import Accounts
import Administration
import Audit
import CorbelAPI
import Forecasts
import HTTPServer
import History
import HostRegistration
import HubRegistry
import HubStorage
import HubSync
import Identity
import Operations
import PKI
import Planning
import Registry
import ResourceClient
import Revisions
import SiteGateway
import Snapshots

/// All that a hub serves except the console: the handler of each path, its limits, and what a request passes first.
struct HubAPI: Sendable {
    private typealias Routes = [String: any RequestHandler]

    let metrics = RequestMetrics(registry: .hub)
    let fleet: FleetMetrics
    let administration: AdministrationHandler

    let gateway: SiteGateway
    let forecastRequests: ForecastRequests
    private let hub: HubComponents
    private let health: HealthHandler
    private let objects: any RequestHandler
    private let connections: SiteConnectionHandler

    init(_ hub: HubComponents) {
        let environment = hub.environment
        let (directory, logger) = (environment.directory, environment.logger)
        self.hub = hub
        health = HealthHandler(store: hub.store, audit: hub.audit, logger: logger)
        fleet = FleetMetrics(
            Reflector(client: hub.client, time: environment.time, logger: logger), directory: directory,
            hasOwnStore: !environment.configuration.sharesStore)
        administration = AdministrationHandler(
            environment.configuration, directory: directory, health: health, registry: hub.registry, store: hub.store,
            keys: hub.keys, client: hub.client, authorizer: hub.access.authorizer, runtime: hub.runtime, logger: logger)
        forecastRequests = ForecastRequests(
            ConcurrencyLimitHandler(hub.server), client: hub.client, time: environment.time)
        objects = OpenRequestLimitHandler(
            ActionRecorder(forecastRequests, timeline: hub.timeline), limit: Self.openRequestLimit)
        connections = SiteConnectionHandler(hub.messenger, authorizer: hub.access.authorizer)
        let recordings = ShellRecordings(
            directory: directory.path + "/recordings", files: environment.files, time: environment.time, logger: logger)
        var gateway = SiteGateway(
            connections: connections, authorizer: hub.access.authorizer, client: hub.client,
            api: AuditHandler(objects, log: hub.audit, time: environment.time, hostGroup: HostIdentity.group),
            timeline: hub.timeline, recordings: recordings, time: environment.time, random: environment.random)
        gateway.servicesDomain = environment.configuration.servicesDomain
        gateway.isCurrent = hub.access.identities.isCurrent
        self.gateway = gateway
    }

    /// Returns the handler of all paths. It holds the limits and the connections to sites, so a hub makes only one.
    func makeHandler() throws -> any RequestHandler {
        let routes = try [userRoutes(), hostRoutes(), siteRoutes(), replicaRoutes(), operatorRoutes()].joined()
        let router = PathRouter(Routes(uniqueKeysWithValues: routes.map { ($0.key, $0.value) }))
        // A request passes these from the last to the first.
        let impersonation = ImpersonationHandler(SameOriginHandler(next: router), authorizer: hub.access.authorizer)
        let sessions = hub.access.identities.endingStreams(of: impersonation)
        let revocation = RevocationHandler(sessions, objects: hub.access.hosts.objects)
        let hosts = HostLimitHandler(revocation, time: hub.environment.time)
        let audit = AuditHandler(
            hosts, log: hub.audit, time: hub.environment.time,
            readOnlyPaths: [
                HubMessage.heartbeatPath, SiteConnectionHandler.bytesPath, DryRunVerdict.path,
                HubPeerHandler.messagesPath, HubPeerHandler.requestsPath, HubPlacement.path, BlobCopyHandler.path,
                UsageHistory.uploadPath,
            ], isRoutine: Self.isRoutine, hostGroup: HostIdentity.group)
        return HeartbeatHandler(audit, sessions: hub.sessions, monitor: hub.heartbeats)
    }

    /// The objects, the registry, plans and accounts.
    private func userRoutes() -> Routes {
        let (configuration, authorizer) = (hub.environment.configuration, hub.access.authorizer)
        let bandwidth = ImageBandwidth(
            total: configuration.imageRate, perSite: configuration.imageRatePerSite, objects: hub.access.hosts.objects,
            time: hub.environment.time)
        let registry = HubRegistryHandler(
            registry: hub.userRegistry, bandwidth: bandwidth, client: hub.client, authorizer: authorizer,
            patches: hub.patches, imageRetention: configuration.imageRetention)
        var planning = PlanningHandler(resolver: hub.resolver, authorizer: authorizer, time: hub.environment.time) {
            [hub] in try await hub.description(for: $0)
        }
        let software = SoftwareSearchHandler(
            client: hub.client, registry: hub.registry,
            images: SoftwareChecker(client: hub.client, registry: hub.registry),
            authorizer: authorizer)
        let inner = PathRouter([
            "/": objects, RegistryHandler.pathPrefix: registry, PlanningClient.pathPrefix: planning,
        ])
        planning.api = AuditHandler(
            inner, log: hub.audit, time: hub.environment.time, isRoutine: Self.isRoutine, hostGroup: HostIdentity.group)
        return [
            "/": objects,
            RegistryHandler.pathPrefix: OpenRequestLimitHandler(registry, limit: Self.transferLimit),
            PlanningClient.pathPrefix: OpenRequestLimitHandler(planning, limit: { _ in 8 }),
            SoftwareMatch.pathPrefix: OpenRequestLimitHandler(software, limit: { _ in 2 }),
            AccountAPI.pathPrefix: OpenRequestLimitHandler(hub.access.accounts, limit: { $0.isAnonymous ? 1000 : 20 }),
        ]
    }

    /// Registration and heartbeats, snapshots and the pivot.
    private func hostRoutes() throws -> Routes {
        let (client, time) = (hub.client, hub.environment.time)
        var registration = RegistrationHandler(
            client: client, ca: hub.keys.hostCA, time: time, random: hub.environment.random, monitor: hub.heartbeats,
            budget: hub.hostBudget, revisionKey: try hub.keys.revisionSigner.verifier.pem, sessions: hub.sessions,
            authorizer: hub.access.hosts, keys: HostKeyClaims(store: hub.store, client: client))
        registration.keyAnnouncements = KeyAnnouncement.digest(of: hub.keys.rotation.announcements)
        registration.hostURL = hub.environment.configuration.hostURL
        // The response has all revisions of a cluster, which may take up more than a hundred megabytes.
        let pivot = ConcurrencyLimitHandler(PivotHandler(client: client, budget: hub.hostBudget), width: 4)
        let snapshots = SnapshotHandler(client: client, registry: hub.registry, budget: hub.hostBudget, time: time)
        let history = HistoryUploadHandler(
            timeline: hub.timeline, authorizer: hub.access.authorizer, budget: hub.hostBudget)
        return [
            RegistrationHandler.pathPrefix: registration,
            UsageHistory.uploadPath: OpenRequestLimitHandler(history, limit: { _ in 2 }),
            CAHandler.path: CAHandler(
                ca: hub.keys.ca, revisionSigner: hub.keys.revisionSigner,
                announcements: hub.keys.rotation.announcements, time: time,
                names: { [identity = hub.identity] in try await identity.externalNames() + identity.ownNames }),
            HubSnapshots.pathPrefix: OpenRequestLimitHandler(snapshots, limit: { _ in 4 }),
            PivotHandler.pathPrefix: OpenRequestLimitHandler(pivot, limit: { _ in 2 }),
        ]
    }

    /// Connections to sites and dry runs, and what other hubs forward of them.
    private func siteRoutes() -> Routes {
        let authorizer = hub.access.authorizer
        let dryRuns = SiteDryRunHandler(hub.resolver.checker.dryRuns, client: hub.client, authorizer: authorizer)
        let local = PathRouter([SiteConnectionHandler.pathPrefix: connections, DryRunVerdict.path: dryRuns])
        let relay = ForwardingHandler(local, peers: hub.peers)
        return [
            // The hub that forwards a request has applied the host's limits.
            HubPeerHandler.pathPrefix: HubPeerHandler(local, sessions: hub.sessions),
            // Separate limits, so that opening connections cannot block sending on existing ones.
            SiteConnectionHandler.pathPrefix: OpenRequestLimitHandler(relay, limit: Self.connectionLimit),
            SiteConnectionHandler.bytesPath: OpenRequestLimitHandler(relay, limit: Self.connectionLimit),
            GatewayPath.prefix: OpenRequestLimitHandler(gateway, limit: Self.connectionLimit),
            DryRunVerdict.path: OpenRequestLimitHandler(relay, limit: { _ in 8 }),
        ]
    }

    /// What only a hub on its own hosts serves.
    private func replicaRoutes() -> Routes {
        guard let replica = hub.replica else { return [:] }
        return [
            HubPlacement.path: PlacementHandler(replica: replica, client: hub.client),
            BlobCopyHandler.path: BlobCopyHandler(storage: replica.storage),
        ]
    }

    /// Administration, health checks and metrics.
    private func operatorRoutes() -> Routes {
        let page = MetricsPage(metrics: metrics, store: hub.store, authorizer: hub.access.authorizer) {
            await fleet.gauges(customCertificateExpiry: administration.certificates.expiry) + connectionMetrics
        }
        return [
            AdministrationClient.pathPrefix: OpenRequestLimitHandler(administration, limit: { _ in 4 }),
            "/livez": health, "/healthz": health, "/readyz": health, "/metrics": page,
        ]
    }

    private var connectionMetrics: [Metric] {
        [
            Metric("corbel_host_sessions", "Number of hosts that have a session with this hub.", hub.sessions.count),
            Metric("corbel_connections_shed_total", "New connections closed under overload.", hub.handshakes.shedCount),
        ]
    }

    private static func isRoutine(_ request: APIRequest, code: Int) -> Bool {
        HubRegistryHandler.isRoutine(request, code: code) || SnapshotHandler.isRoutine(request, code: code)
    }

    /// Returns a user's limit of concurrent API requests. A host needs only a few; a controller may watch thousands of
    /// objects individually.
    private static func openRequestLimit(of user: UserInfo) -> Int { HostIdentity(user) == nil ? 20_000 : 100 }

    /// Returns a user's limit of concurrent requests to the registry. Each holds a chunk of a blob in memory.
    private static func transferLimit(of user: UserInfo) -> Int { user.isAnonymous ? 1000 : 100 }

    /// Returns how many connections to sites a user or a host may have open.
    private static func connectionLimit(of user: UserInfo) -> Int { 100 }
}
