import APIServer
import CloudConfig
import ClusterControllers
import CorbelAPI
public import Effects
import HostStateMachine
import LocalUI
public import Logging
import Registry
import ResourceClient

/// The host agent: registers the host, runs its tasks, and reports its state and health.
///
/// Only the agent has side effects on a host.
public struct Agent: Sendable {
    /// `nil` unless `managementMode` is `local`.
    private let localManagement: LocalManagement?
    private let configuration: AgentConfiguration
    private let effects: HostEffects
    private let logger: Logger

    public init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        self.configuration = configuration
        self.effects = effects
        self.logger = logger
        localManagement =
            configuration.isLocallyManaged ? LocalManagement(configuration, effects: effects, logger: logger) : nil
    }

    /// Runs until it is cancelled, the machine goes down, or `shutdown` is sent. In the last case, a host that leads
    /// its site hands over first, which takes up to five seconds.
    public func run(until shutdown: Signal = Signal()) async throws {
        let isStarted = Signal()
        try await runTogether([
            { try await start(isStarted, until: shutdown) },
            {
                await shutdown.wait()
                // Once the services run, they end by themselves.
                if isStarted.isSent { await Signal().wait() }
            },
        ])
    }

    /// Runs what needs no hub at once, and the rest when the host has registered.
    private func start(_ isStarted: Signal, until shutdown: Signal) async throws {
        let hub = HubLink(configuration, effects: effects, logger: logger)
        let clock = try await ClockKeeper(configuration, effects: effects, hub: hub, logger: logger)
        let host = AgentHost(
            configuration: configuration, effects: effects, hub: hub,
            trials: SiteTrials(configuration: configuration, effects: effects, hub: hub, logger: logger), clock: clock,
            localHub: localManagement,
            logger: logger)
        if try await HostReset(host: host).performIfRequested(removingKubernetes: {
            try await leaveCluster(host, by: $0)
        }) {
            logger.notice("rebooting after a reset")
            try await effects.power.reboot()
            return await Signal().wait()
        }
        let facts = try await host.prepare()
        logger.notice("booted", metadata: ["slot": "\(facts.booted.rawValue)"])
        try await runTogether([
            host.run,
            {
                try await clock.waitWhileImprobable()
                try await runLocalHub()
            },
            {
                try await clock.waitWhileImprobable()
                let services = try await register(host)
                isStarted.send()
                try await services.run(from: facts, until: shutdown)
            },
        ])
    }

    /// Runs the hub of a locally managed site, or stops the one that the site has left, until it is cancelled.
    private func runLocalHub() async throws {
        if let localManagement { return try await localManagement.run() }
        guard configuration.assignedHub != nil else { return await Signal().wait() }
        try await keepRunning("former hub", time: effects.time, logger: logger) {
            try await StandbyHub(configuration, effects: effects, logger: logger).stopFormerHub()
            await Signal().wait()
        }
    }

    /// Registers the host, which may wait for the hub indefinitely.
    private func register(_ host: AgentHost) async throws -> AgentServices {
        // Pairing restarts the agent.
        if configuration.hubURL.isEmpty { await Signal().wait() }
        await localManagement?.follower.registered.wait()
        try Task.checkCancellation()
        let given = await host.site.userData()?.registration
        if let join = given?.join {
            try await SiteRegistration(configuration: configuration, effects: effects, hub: host.hub, logger: logger)
                .run(join)
        }
        let labels = given?.labels ?? [:]
        let registration = try await host.hub.register(labels: labels) { status in
            host.state.change { $0.registration = status }
        }
        logger.notice(
            "registered with the hub",
            metadata: ["namespace": "\(registration.namespace)", "host": "\(registration.name)"])
        var services = makeServices(host, registration)
        services.localManagement = localManagement
        await host.attach(services.link, power: services.effects.power)
        await host.clock.attach(services.link) { [access = services.access] in
            await access.memberAddresses(in: registration.namespace)
        }
        return services
    }

    private func leaveCluster(_ host: AgentHost, by reset: HostAction.Operation) async throws {
        let identity = HostIdentityStore(directory: configuration.dataDirectory, files: effects.files)
        guard try await identity.registration() != nil else { return }
        let executor = makeServices(host, try await host.hub.register()).executor
        _ = try await executor.perform(reset, isLeavingCluster: true) { _ in }
    }

    private func makeServices(_ host: AgentHost, _ registration: HostRegistrationRecord) -> AgentServices {
        AgentServices(
            configuration: configuration, effects: effects, record: host.record, hub: host.hub, trials: host.trials,
            registration: registration, logger: logger)
    }

    /// Releases the site's endpoint address, if the host still has it. Call it after ``run(until:)`` has ended, from a
    /// task that is not cancelled.
    public func releaseEndpoint() async {
        let address = HeldAddress(ownAddress: configuration.address, effects: effects, logger: logger)
        guard let failure = await address.release() else { return }
        logger.warning("cannot release the site's endpoint", metadata: ["error": "\(failure)"])
    }
}

/// The concurrent parts of a registered agent.
private struct AgentServices: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    let record: HostRecordFiles
    let hub: HubLink
    let trials: SiteTrials
    let registration: HostRegistrationRecord
    let logger: Logger
    let directory: SiteDirectory
    let access: SiteAccess
    let link: MachineLink
    let system: SystemLink
    let handover: SiteHandover
    let cache: ContentCache
    var localManagement: LocalManagement?

    init(
        configuration: AgentConfiguration, effects: HostEffects, record: HostRecordFiles, hub: HubLink,
        trials: SiteTrials,
        registration: HostRegistrationRecord, logger: Logger
    ) {
        self.configuration = configuration
        self.record = record
        self.hub = hub
        self.trials = trials
        self.registration = registration
        self.logger = logger
        let directory = SiteDirectory(configuration, files: effects.files)
        let handover = SiteHandover(
            hostName: configuration.name, leadership: SiteLeadership(), directory: directory, time: effects.time)
        self.handover = handover
        var wrapped = effects
        wrapped.power = HandoverPower(machine: effects.power, handover: handover)
        self.effects = wrapped
        let access = SiteAccess(
            effects: effects, directory: directory, hub: hub,
            balancer: SocketEndpoint(host: "127.0.0.1", port: configuration.balancerPort))
        self.directory = directory
        self.access = access
        link = MachineLink(
            hostName: registration.name, address: configuration.address, namespace: registration.namespace,
            owners: { await OwnerClients(access: access, hub: hub).inOrder() }, time: effects.time, logger: logger)
        system = SystemLink(registration, hub: hub, machine: link, trials: trials, time: effects.time, logger: logger)
        let clients = PeerClients(configuration: configuration, namespace: registration.namespace, access: access)
        let fetcher = ContentFetcher(
            registry: Registry(
                directory: record.contentDirectory, files: effects.files, time: effects.time, random: effects.random),
            images: HostImages(
                keyDirectory: record.trustedKeyDirectory, files: effects.files, slots: effects.slots, logger: logger),
            sources: { await clients.sources() }, room: { try await record.imageRoom() })
        cache = ContentCache(fetcher, time: effects.time, logger: logger)
    }

    /// Runs until it is cancelled, the machine goes down, or `shutdown` is sent and the host has handed over.
    func run(from facts: HostFacts, until shutdown: Signal) async throws {
        let prober = APIServerProber(access: access, time: effects.time)
        let leader = SiteLeader(
            registration: registration, effects: effects, hub: hub, access: access,
            leadership: handover.leadership,
            holder: EndpointHolder(
                namespace: registration.namespace, ownAddress: configuration.address, effects: effects,
                directory: directory, leadership: handover.leadership, logger: logger),
            layerContent: { [cache] in try await cache.layerContent($0) }, logger: logger)
        let requester = HostCertificateRequester(registration: registration, access: access, logger: logger)
        try await runTogether([
            { try await supervise("balancer", balance) },
            { try await supervise("certificate requester", requester.run) },
            { try await supervise("fallback route", keepFallbackRoute) },
            manageSession,
            { try await followHub(thenSend: shutdown) },
            manageContent,
            snapshots.run,
            DatastoreMaintainer(configuration: configuration, effects: effects, link: link, logger: logger).run,
            serveMetrics,
            { try await supervise("API server prober", prober.run) },
            { try await supervise("site leader", leader.run) },
            { try await handover.yieldWhileRevoked(hub.session) },
            {
                // The handover needs the components above. All others stop at once, so that the programs that systemd
                // kills do not count as failures.
                try await runTogether([{ try await manageHost(from: facts) }, shutdown.wait])
                if shutdown.isSent { await Signal().wait() }
            },
            {
                await shutdown.wait()
                try Task.checkCancellation()
                try await handover.shutDown {}
            },
        ])
    }

    /// Runs tasks, reports, and handles users' requests, until it is cancelled.
    private func manageHost(from facts: HostFacts) async throws {
        let (events, continuation) = AsyncStream<HostEvent>.makeStream()
        let send: @Sendable (HostEvent) -> Void = { continuation.yield($0) }
        // Shared, since its lock serializes tasks and the hourly stage.
        let executor = self.executor
        let driver = HostDriver(
            effects: effects, executor: executor, handover: handover, facts: facts,
            report: { [link] in
                await executor.stages.observe($0)
                await link.record($0)
            }, deliver: deliverReports,
            logger: logger)
        let finder = SiteFinder(
            registration: registration, effects: effects, hub: hub, directory: directory, access: access,
            logger: logger)
        let importer = PivotImporter(
            registration: registration, configuration: configuration, effects: effects, hub: hub, machine: link,
            access: access, logger: logger)
        let inventory = InventoryReporter(
            registration: registration, facts: facts, effects: effects, record: record, hub: hub)
        let requests = HostRequestHandler(
            configuration: configuration, bootID: facts.bootID, effects: effects, hub: hub, machine: link,
            logger: logger)
        try await runTogether([
            { try await supervise("site finder", finder.run) },
            { try await supervise("pivot importer", importer.run) },
            {
                await executor.stages.agentDidStart(in: facts.booted)
                try await executor.stages.waitForBoot()
                try await ImageImport(effects: effects, logger: logger).waitUntilDone()
                try await driver.run(events, send: send)
            },
            { await link.deliverChanges() },
            { try await supervise("reconcile stage", executor.runReconcileStage) },
            { try await supervise("access", AccessController(executor: executor).run) },
            { try await supervise("inventory reporter", inventory.run) },
            { try await supervise("request handler", requests.run) },
            { try await manageSystem(send) },
            manageRestores,
            {
                try await supervise("machine link") {
                    try await link.watch { spec in
                        await prepare(for: spec)
                        send(.specChanged(spec))
                    }
                }
            },
            { try await supervise("health reader") { try await watchHealth(send) } },
            {
                try await supervise("certificate watcher") {
                    try await CertificateWatcher(effects: effects, record: record).run(send)
                }
            },
            {
                try await supervise("resource watcher") {
                    try await ResourceWatcher(effects: effects, dataDirectory: configuration.dataDirectory).run {
                        await link.record($0)
                    }
                }
            },
        ])
    }

    /// Holds the session with the hub, serves its requests to the site, and relays for neighbours, until it is
    /// cancelled.
    private func manageSession() async throws {
        let connections = UserConnections(
            namespace: registration.namespace, effects: effects, hub: hub, access: access, logger: logger)
        let dryRunner = DryRunner(
            hubURL: hub.url, httpClient: { await hub.httpClient() },
            site: { try await access.isReady() ? access.administrator() : nil }, time: effects.time, logger: logger)
        let requests = SiteRequests(
            connections: configuration.acceptsConnections ? connections : nil, dryRunner: dryRunner)
        let relay = HubRelay(address: configuration.address, namespace: registration.namespace, access: access)
        let session = HubSession(
            of: registration.key, hub: hub, time: effects.time, random: effects.random, logger: logger,
            neighbours: relay.neighbours, received: requests.receive)
        try await runTogether([
            { try await supervise("hub session") { try await session.run() } },
            { try await supervise("hub relay", relay.run) }, requests.run,
            InstanceReporter(namespace: registration.namespace, access: access).run,
        ])
    }

    /// Ends the agent when the host has another hub. systemd starts it again, and nothing else restarts.
    private func followHub(thenSend shutdown: Signal) async throws {
        let follower = HubFollower(
            configuration: configuration, registration: registration, access: access, logger: logger)
        try await supervise("hub follower") {
            try await follower.run()
            shutdown.send()
            await Signal().wait()
        }
    }

    /// Follows `spec.system` of the EdgeHost, and shows during a trial that the agent runs, until it is cancelled.
    private func manageSystem(_ send: @escaping @Sendable (HostEvent) -> Void) async throws {
        let monitor = TrialMonitor(effects: effects, record: record)
        try await runTogether([
            { try await supervise("system link") { try await system.run(settings: settings, send) } },
            { try await supervise("trial monitor") { try await monitor.run { await isCommitted() } } },
        ])
    }

    /// Prepares restores, notices those that leave the host out, and runs the drills, until it is cancelled.
    private func manageRestores() async throws {
        let preparer = RestorePreparer(
            registration: registration, executor: executor, hub: hub, machine: link, logger: logger)
        let driller = RestoreDriller(
            namespace: registration.namespace, configuration: configuration, effects: effects,
            snapshots: HostSnapshots(record), site: { [access] in try await access.administrator() }, logger: logger)
        let watcher = SuccessorWatcher(
            registration: registration, access: access, settings: settings,
            exit: ClusterExit(configuration: configuration, effects: effects, machine: link), logger: logger)
        try await runTogether([
            { try await supervise("successor watcher", watcher.run) },
            { try await supervise("restore preparer", preparer.run) },
            { try await supervise("restore driller", driller.run) },
        ])
    }

    /// Whether the booted slot is known to be the committed one.
    private func isCommitted() async -> Bool { await link.report.map { $0.booted == $0.committed } ?? false }

    private func deliverReports() async {
        await link.deliverIfPossible()
        await system.deliverProgress()
    }

    /// Runs until it is cancelled, also if metrics are turned off.
    private func serveMetrics() async throws {
        guard let port = configuration.metricsPort else { return await Signal().wait() }
        let endpoint = MetricsEndpoint {
            await link.metrics(isLeader: handover.leadership.term != nil).gauges + Metric.ofProcess(effects.files)
        }
        try await supervise("metrics") {
            try await endpoint.serve(on: configuration.address, port: port, logger: logger)
        }
    }

    /// Fetches, keeps and serves content, until it is cancelled.
    private func manageContent() async throws {
        let site = SiteContentReader(link: link, access: access)
        let preloaded = PreloadedContent(dataDirectory: configuration.dataDirectory, files: effects.files)
        let keeper = ContentKeeper(
            cache: cache, plan: { try await site.plan() },
            reported: { [link] in await link.machine?.content?.revisions ?? [] },
            report: { [link] in await link.record($0) },
            keepsAll: { [link] in try await preloaded.isKept(hasJoined: await link.machine?.hasBootstrapped == true) },
            time: effects.time, logger: logger)
        let servers = ContentServers(
            address: configuration.address, registration: registration, cache: cache, site: site, access: access,
            effects: effects, logger: logger, reachability: { [hub] in hub.session.value.reachability })
        try await runTogether([
            { await cache.run() },
            { try await supervise("content keeper", keeper.run) },
            { try await supervise("image mirror", servers.serveMirror) },
            { try await supervise("content server", servers.servePeers) },
        ])
    }

    private func supervise(_ component: String, _ body: () async throws -> Void) async throws {
        try await keepRunning(component, time: effects.time, logger: logger, body)
    }

    /// Fetches the settings of the host's task while the cluster's owner is reachable.
    private func prepare(for spec: HostSpec) async {
        guard let target = spec.task?.target else { return }
        do {
            try await settings.prepare(for: target)
        } catch {
            logger.info(
                "cannot prefetch the settings of a revision",
                metadata: ["revision": "\(target.revision)", "error": "\(error)"])
        }
    }

    private var snapshots: SnapshotKeeper {
        SnapshotKeeper(
            configuration: configuration, effects: effects, record: record, access: access, link: link,
            layerContent: { [cache] in try await cache.layerContent($0) }, logger: logger)
    }

    private var settings: SettingsReader {
        SettingsReader(
            configuration: configuration, record: record,
            owner: { [link, hub] in
                guard let owner = await link.owner() else { return nil }
                // The site verified its revisions on receipt. Its API server may encode numbers differently, which
                // would break the signature.
                let key = owner.name == OwnerClients.hub ? await hub.revisionKey : nil
                return (owner.client, owner.namespace, key)
            })
    }

    var executor: ActionExecutor {
        let images = ImageDownloader(cache: cache, effects: effects)
        return ActionExecutor(
            configuration: configuration, effects: effects, record: record, images: images, settings: settings,
            site: access, trials: trials, logger: logger, localManagement: localManagement, handover: handover)
    }

    private func keepFallbackRoute() async throws {
        try await FallbackRoute(address: configuration.address, effects: effects).run {
            try await record.hasSettings()
        }
    }

    /// Forwards this host's connections to its site to an API server that is ready.
    private func balance() async throws {
        try await effects.balancer.forward(
            from: access.balancer, isVirtual: false, to: { [directory] in await directory.backends() },
            onListening: { [logger] port in logger.info("the balancer is listening", metadata: ["port": "\(port)"]) })
    }

    private func watchHealth(_ send: @Sendable (HostEvent) -> Void) async throws {
        let reader = HealthReader(
            effects: effects, hostName: configuration.name, address: configuration.address,
            site: access, record: record
        )
        while true {
            var observation = await reader.read()
            observation.health.hub = hub.session.value.reachability
            if case .failing = observation.health.hub, await !isCommitted() {
                observation.health.neighbourReachesHub = await HubProbe(access: access).neighbourReachesHub()
            }
            if await !isCommitted(), let failure = await localManagement?.failureOfSystem() {
                observation.health.agent = .failing(failure)
            }
            await link.record(observation)
            send(.health(observation.health))
            try await effects.time.sleep(for: configuration.healthInterval)
        }
    }
}
