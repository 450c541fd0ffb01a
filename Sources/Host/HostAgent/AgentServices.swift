import APIServer
import CloudConfigRunner
import ClusterControllers
import Components
import ContentDistribution
import CorbelAPI
import Datastores
import Effects
import HostBackups
import HostInstaller
import HostStateMachine
import HostStorage
import HubConnection
import LocalHubs
import Logging
import Registry
import ResourceClient
import SiteServices

/// Assembles the components of a registered agent.
struct AgentServices: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    let record: StateStore
    let hub: HubLink
    let trials: SiteTrials
    let registration: HostRegistrationRecord
    let runtime: ComponentRuntime
    let logger: Logger
    let directory: SiteDirectory
    let access: SiteAccess
    let link: MachineLink
    let system: SystemLink
    let handover: SiteHandover
    let images: HostImages
    let cache: ContentCache
    var localManagement: LocalManagement?

    init(
        configuration: AgentConfiguration, effects: HostEffects, record: StateStore, hub: HubLink,
        trials: SiteTrials,
        registration: HostRegistrationRecord, runtime: ComponentRuntime, logger: Logger
    ) {
        self.configuration = configuration
        self.record = record
        self.hub = hub
        self.trials = trials
        self.registration = registration
        self.runtime = runtime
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
            balancer: SocketEndpoint(host: "127.0.0.1", port: configuration.balancerPort),
            project: registration.namespace)
        self.directory = directory
        self.access = access
        link = MachineLink(
            hostName: registration.name, address: configuration.address, namespace: registration.namespace,
            owners: { await OwnerClients(access: access, hub: hub).inOrder() }, time: effects.time, logger: logger)
        system = SystemLink(registration, hub: hub, machine: link, trials: trials, time: effects.time, logger: logger)
        let clients = PeerClients(configuration: configuration, namespace: registration.namespace, access: access)
        images = HostImages(
            keyDirectory: record.trustedKeyDirectory, files: effects.files, slots: effects.slots, logger: logger)
        var fetcher = ContentFetcher(
            registry: Registry(
                directory: record.contentDirectory, files: effects.files, time: effects.time, random: effects.random),
            images: images, sources: { await clients.sources() }, room: { try await record.imageRoom() })
        // A hub at the site sends the chunks sooner than it computes a patch.
        if configuration.isLocallyManaged { fetcher.patchThreshold = .max }
        cache = ContentCache(
            fetcher, runsKubernetes: { (try? await access.node() != nil) ?? true }, time: effects.time, logger: logger)
    }

    /// Runs until it is cancelled, the machine goes down, or `shutdown` is sent and the host has handed over.
    func run(from facts: HostFacts, until shutdown: Signal) async throws {
        try await runTogether([
            { try await runtime.run(siteComponents + hubComponents(until: shutdown) + contentComponents) },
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
        // Shared, since its lock serializes tasks and the components that change the configuration.
        let executor = self.executor
        let driver = HostDriver(
            effects: effects, executor: executor, handover: handover, facts: facts,
            report: { [link] in
                await executor.stages.observe($0)
                await link.record($0)
            }, deliver: deliverReports,
            logger: logger)
        let components = stateComponents(facts, send) + hostComponents(facts, executor)
        try await runTogether([
            { try await runtime.run(components) },
            {
                await executor.stages.agentDidStart(in: facts.booted)
                try await executor.stages.waitForBoot()
                try await ImageImport(effects: effects, logger: logger).waitUntilDone()
                try await driver.run(events, send: send)
            },
        ])
    }

    /// Those that send the state machine its events, and report the host's state.
    private func stateComponents(_ facts: HostFacts, _ send: @escaping @Sendable (HostEvent) -> Void) -> [any Component]
    {
        let reader = HealthReader(
            effects: effects, hostName: configuration.name, address: configuration.address, site: access, record: record
        )
        let resources = ResourceReporter(effects: effects, dataDirectory: configuration.dataDirectory) {
            await link.record($0)
        }
        let hardware = HardwareReporter(effects: effects) { await link.record(hardwareFaults: $0) }
        return [
            Service("tasks") {
                try await link.watch { spec in
                    await prepare(for: spec)
                    send(.specChanged(spec))
                }
            },
            Service("reports") { await link.deliverChanges() },
            SystemController(link: system, settings: settings, send: send),
            HealthReporter(
                interval: configuration.healthInterval, reader: reader, link: link, runtime: runtime,
                localManagement: localManagement, send: send),
            CertificateReporter(checker: CertificateChecker(effects: effects, record: record), send: send),
            resources, hardware,
            HistoryReporter(
                facts: facts, record: record, hub: hub, link: link, time: effects.time, sample: resources.sample,
                isLeader: { handover.leadership.term != nil }),
            InventoryReporter(
                registration: registration, facts: facts, effects: effects, record: record, hub: hub, images: images,
                hardware: hardware.current),
            TrialMonitor(effects: effects, record: record, isCommitted: { await link.isCommitted }),
        ]
    }

    /// Those that act on the host outside its tasks.
    private func hostComponents(_ facts: HostFacts, _ executor: ActionExecutor) -> [any Component] {
        let requests = HostRequestHandler(
            configuration: configuration, bootID: facts.bootID, effects: effects, hub: hub, machine: link,
            logger: logger)
        let preparer = RestorePreparer(
            registration: registration, executor: executor, hub: hub, machine: link, logger: logger)
        return requests.all + [
            PowerController(
                power: HostPower(configuration: configuration, effects: effects, link: link), link: link,
                bootID: facts.bootID, respond: { [hub] in try await hub.respond(with: $0, to: $1) }, logger: logger),
            ShutdownController(
                hostName: configuration.name, bootID: facts.bootID, effects: effects, record: record, link: link,
                node: { [access] in try await access.node() }, logger: logger),
            ReconcileStageController(executor: executor), AccessController(executor: executor),
            SharedKeysController(executor: executor),
            KubernetesImageController(executor: executor) { [link] in await link.report?.running },
            AgentImageController(executor: executor, damaged: facts.agent.damagedImage) { [link] in await link.report },
            FallbackAgentController(executor: executor, facts: facts) { [link] in await link.report },
            SiteFinder(registration: registration, hub: hub, directory: directory, access: access, logger: logger),
            PivotImporter(
                registration: registration, configuration: configuration, hub: hub, machine: link, access: access,
                logger: logger),
            JoinPreparer(registration: registration, executor: executor, machine: link),
            Service("restore", preparer.run),
            RestoreDrillController(
                namespace: registration.namespace, configuration: configuration, effects: effects,
                snapshots: HostSnapshots(record), site: { [access] in try await access.administrator() },
                logger: logger),
            SuccessorController(
                registration: registration, access: access, settings: settings,
                exit: ClusterExit(configuration: configuration, effects: effects, machine: link), logger: logger),
        ]
    }

    /// Those that connect the host to its site, and serve the site.
    private var siteComponents: [any Component] {
        var leader = SiteLeader(
            registration: registration, effects: effects, hub: hub, access: access, leadership: handover.leadership,
            holder: EndpointController(
                namespace: registration.namespace, ownAddress: configuration.address, effects: effects,
                directory: directory, leadership: handover.leadership, logger: logger,
                lacksQuorum: {
                    let membership = try? await effects.datastore(at: configuration.address).membership()
                    return membership.map { $0.leader == nil } ?? false
                },
                served: { [record] in try await record.settings()?.last?.servedEndpoints ?? [] }),
            layerContent: { [cache] in try await cache.layerContent($0) }, runtime: runtime, logger: logger)
        leader.duties = { [registration, access, logger] in
            VolumeController.components(
                project: registration.namespace, host: registration.name, access: access, client: $0, logger: logger)
        }
        let routes = FallbackRouteController(effects: effects) { [settings] in try await settings.nodeAddresses() }
        let own: [any Component] = [
            Service("balancer", balance), APIServerProber(access: access, time: effects.time),
            HostCertificateRequester(registration: registration, access: access, logger: logger),
            routes, snapshots, snapshots.copier,
            DatastoreController(configuration: configuration, effects: effects, link: link, logger: logger),
            Service("revocation") { try await handover.yieldWhileRevoked(hub.session) },
        ]
        guard let port = configuration.metricsPort else { return leader.components + own }
        let endpoint = MetricsEndpoint {
            await link.metrics(isLeader: handover.leadership.term != nil).gauges + Metric.ofProcess(effects.files)
        }
        let metrics = Service("metrics") {
            try await endpoint.serve(on: configuration.address, port: port, logger: logger)
        }
        return leader.components + own + [metrics]
    }

    /// Those that hold the session with the hub, serve its requests to the site, and relay for neighbours.
    ///
    /// - Parameter shutdown: Sent when the host has another hub. systemd then starts the agent again.
    private func hubComponents(until shutdown: Signal) -> [any Component] {
        let connections = UserConnections(
            host: registration.key, record: record, effects: effects, hub: hub, access: access,
            neighbours: NeighbourServices(
                address: configuration.address, record: record, effects: effects, hub: hub, logger: logger),
            logger: logger)
        let dryRunner = DryRunner(
            hubURL: hub.url, httpClient: { await hub.httpClient() },
            site: { try await access.isReady() ? access.unmappedAdministrator() : nil }, time: effects.time,
            logger: logger)
        let requests = SiteRequests(
            connections: configuration.acceptsConnections ? connections : nil, dryRunner: dryRunner)
        let relay = HubRelay(address: configuration.address, namespace: registration.namespace, access: access)
        let session = HubSession(
            of: registration.key, hub: hub, time: effects.time, random: effects.random, logger: logger,
            neighbours: relay.neighbours, received: requests.receive)
        return [
            Service("hub session") { try await session.run() }, Service("hub relay", relay.run),
            HubKeysController(hub: hub),
            RecoveryKeyReporter(record: record, hub: hub, configuration: configuration, commands: effects.commands),
            Service("site requests", requests.run), InstanceReporter(namespace: registration.namespace, access: access),
            HubURLController(
                configuration: configuration, hub: hub, files: effects.files, logger: logger, shutdown: shutdown),
            HubMoveController(
                configuration: configuration, registration: registration, access: access, logger: logger,
                shutdown: shutdown),
        ]
    }

    private func deliverReports() async {
        await link.deliverIfPossible()
        await system.deliverProgress()
    }

    /// Those that fetch, keep and serve content.
    private var contentComponents: [any Component] {
        let site = SiteContentReader(link: link, access: access)
        let preloaded = PreloadedContent(dataDirectory: configuration.dataDirectory, files: effects.files)
        var keeper = ContentController(
            cache: cache, plan: { try await site.plan() },
            reported: { [link] in await link.machine?.content?.revisions ?? [] },
            report: { [link] in await link.record($0) },
            keepsAll: { [link, directory] in
                let hasJoined = await link.machine?.hasBootstrapped == true
                // What `JoinPreparer` has fetched is in no plan until the host has its task.
                if !hasJoined, await !directory.servers().isEmpty { return true }
                return try await preloaded.isKept(hasJoined: hasJoined)
            },
            time: effects.time, logger: logger)
        keeper.planInputs = { [link] in
            [Input(link.observed) { $0?.apiServer }, Input(link.observed) { $0?.hasBootstrapped }]
        }
        let servers = ContentServers(
            address: configuration.address, registration: registration, cache: cache, site: site, access: access,
            effects: effects, logger: logger, reachability: { [hub] in hub.session.value.reachability })
        return [
            Service("downloads") { await cache.run() }, Service("content", keeper.run),
            Service("image mirror", servers.serveMirror), Service("content server", servers.servePeers),
        ]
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

    private var snapshots: SnapshotController {
        SnapshotController(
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
            }, secondAddress: { [trials] in try await trials.secondAddress() }, decrypt: access.decrypted(bootstrap:))
    }

    var executor: ActionExecutor {
        let images = ImageDownloader(cache: cache, effects: effects)
        return ActionExecutor(
            configuration: configuration, effects: effects, record: record, images: images, settings: settings,
            site: access, trials: trials, logger: logger, localManagement: localManagement, handover: handover)
    }

    /// Forwards this host's connections to its site to an API server that is ready.
    private func balance() async throws {
        try await effects.balancer.forward(
            from: access.balancer, isVirtual: false, to: { [directory] in await directory.backends() },
            onListening: { [logger] port in logger.info("the balancer is listening", metadata: ["port": "\(port)"]) })
    }
}
