import ClusterControllers
public import Components
import ControlLoop
import ControllerRuntime
public import CorbelAPI
import Effects
public import HostStorage
public import HubConnection
import HubSync
public import Logging
import PKI
import Providers
import Provisioning
public import ResourceClient

/// Runs the site's reconcilers on the one control-plane host that holds the site's lease, and the link that copies spec
/// from the hub and status to it. A site continues without the link when it is down.
public struct SiteLeader: Sendable {
    static let lease = ReservedNamespace.lease

    let registration: HostRegistrationRecord
    let effects: HostEffects
    let hub: HubLink
    let access: SiteAccess
    let leadership: SiteLeadership
    let holder: EndpointController
    /// Loads the content of a layer.
    let layerContent: @Sendable (BlobReference) async throws -> [UInt8]
    /// Returns further components of the leader, given a client that shows all namespaces as they are.
    public var duties: @Sendable (any ResourceClient) -> [any Component] = { _ in [] }
    let runtime: ComponentRuntime
    let logger: Logger

    public init(
        registration: HostRegistrationRecord, effects: HostEffects, hub: HubLink, access: SiteAccess,
        leadership: SiteLeadership, holder: EndpointController,
        layerContent: @escaping @Sendable (BlobReference) async throws -> [UInt8], runtime: ComponentRuntime,
        logger: Logger
    ) {
        self.registration = registration
        self.effects = effects
        self.hub = hub
        self.access = access
        self.leadership = leadership
        self.holder = holder
        self.layerContent = layerContent
        self.runtime = runtime
        self.logger = logger
    }

    /// They do nothing on other than control-plane hosts.
    public var components: [any Component] {
        [
            Service("endpoint", holder.run), Service("leader election", campaign),
            LeaseMonitor(leadership: leadership, directory: access.directory, time: effects.time),
        ]
    }

    /// Takes part in the leader election if the host has an API server and has not withdrawn.
    private func campaign() async throws {
        guard await access.directory.hasAPIServer(), let certificate = await currentCertificate(),
            let site = try? await access.unmappedAdministrator(),
            let withdrawal = leadership.enterElection(at: effects.time.uptime)
        else { return }
        defer { leadership.leaveElection() }
        try await runTogether([{ try await elect(site, until: withdrawal) }, { try await untilReplaced(certificate) }])
    }

    /// Returns when a renewal has replaced the certificate, or a reset has removed it. A client keeps its certificate,
    /// so it would lose the lease for good once that expires.
    private func untilReplaced(_ certificate: [UInt8]) async throws {
        while await currentCertificate() == certificate { try await effects.time.sleep(for: .seconds(5)) }
    }

    private func currentCertificate() async -> [UInt8]? { try? await access.administratorCertificate() }

    private func elect(_ site: any ResourceClient, until withdrawal: Signal) async throws {
        var election = LeaderElector(
            LeaderElection.Configuration(identity: registration.name, lease: Self.lease),
            client: try await access.candidate(), time: effects.time, random: effects.random, logger: logger)
        election.isOnlyCandidate = { await access.directory.isOnlyServer() }
        try await election.run(until: withdrawal) { transitions in
            leadership.startTerm(SiteLeadership.Term(number: transitions, site: access.inProject(site)))
            defer {
                leadership.recordLoss(at: effects.time.uptime)
                leadership.endTerm()
            }
            // Only the lease ends a term. Otherwise one failed request would take the site's endpoint down.
            try await runtime.run([Service("site controllers") { try await lead(site, after: transitions) }])
        }
    }

    private func lead(_ site: any ResourceClient, after transitions: Int) async throws {
        // The leader may be the first host with another version of Corbel.
        try await SiteKinds(site: site, logger: logger).define()
        let term = try await site.term(of: registration.name, holding: Self.lease, after: transitions)
        let migrator = NamespaceMigrator(project: registration.namespace, site: site)
        try await migrator.adoptNewSite()
        var failure: (error: any Error, uptime: Duration)?
        while try await !access.directory.usesReservedNamespace(at: site) {
            let trigger = MigrationTrigger(migrator: migrator, time: effects.time, failure: failure, due: Signal())
            try await runTogether([
                { try await control(site, term, isReserved: false, with: trigger) }, trigger.due.wait,
            ])
            try Task.checkCancellation()
            guard trigger.due.isSent else { return }
            do {
                logger.notice("moving the site's objects", metadata: ["namespace": "\(ReservedNamespace.name)"])
                try await migrator.migrate(attempt: effects.random.uuid())
            } catch let error as StatusError {
                // Not as an outage, which the runtime would neither log nor report.
                failure = (StatusError(.internalError, error.message), effects.time.uptime)
            }
        }
        try await control(site, term, isReserved: true, with: ReservedNamespaceController(migrator: migrator))
    }

    /// Runs the reconcilers and the leader's components. Reconcilers also apply layers, so they see the namespaces as
    /// they are.
    private func control(
        _ unmapped: any ResourceClient, _ term: LeadershipTerm, isReserved: Bool, with extra: any Component
    ) async throws {
        let site = access.inProject(unmapped)
        let active = isReserved ? ReservedNamespace.name : registration.namespace
        let inactive = InactiveNamespace(name: isReserved ? registration.namespace : ReservedNamespace.name)
        let runner = ControllerRunner(
            client: MappedClient(base: unmapped, mapping: inactive), reconcilers: Reconcilers.site(term: term),
            time: effects.time, random: effects.random,
            name: "corbel-site", logger: logger, reading: Reconcilers.siteQueries,
            layerContent: { blob in
                // No reconciler can apply a layer before it has the content.
                try await SiteRoles.restrictViewers(before: blob, in: registration.namespace, at: site)
                return try await layerContent(blob)
            })
        let publisher = JoinPublisher(
            namespace: registration.namespace, address: access.directory.ownServer.host, effects: effects, site: site,
            logger: logger)
        let policy = EditPolicyPublisher(namespace: active, site: unmapped, access: access)
        let endpoint = EndpointPublisher(
            host: registration.key, site: site,
            hub: { await hub.cachingClient() }, directory: access.directory, effects: effects, logger: logger)
        var link = SiteLink(namespace: registration.namespace, site: site, time: effects.time)
        link.isSuperseded = { $0.supersedes(hub.assignment, hostCA: registration.caBundle.text) }
        let power = SitePower(
            namespace: registration.namespace, site: site, time: effects.time, logger: logger,
            makeClient: { try effects.httpClient($0) })
        let components: [any Component] = [
            publisher, policy, endpoint, LinkController(link: link, hub: hub, time: effects.time),
            SiteRolesController(site: site), extra,
            RotationPublisher(namespace: registration.namespace, effects: effects, site: site, logger: logger),
            AccessIssuerController(
                namespace: registration.namespace, site: site, hub: hub, time: effects.time, logger: logger),
            NodeAccess(namespace: registration.namespace, site: site, time: effects.time, logger: logger),
            Service("provisioning") { try await provision(site) }, power,
        ]
        try await runTogether([runner.run, { try await runtime.run(components + duties(unmapped)) }])
    }

    private func provision(_ site: any ResourceClient) async throws {
        let factory = ProviderFactory(
            files: effects.files, commands: effects.commands, time: effects.time, random: effects.random,
            httpClient: { try await hub.externalClient($0, of: $1) })
        let providers = ProviderAccess(time: effects.time) { try factory.make($0, credentials: $1) }
        try await SiteProvisioning(namespace: registration.namespace, site: site, access: providers, logger: logger)
            .run()
    }
}
