import CorbelAPI
public import Effects
import HostStateMachine
public import Logging
import ResourceClient

/// The host agent: registers the host, carries out its tasks, reports, and monitors its health.
///
/// Only the agent has side effects on a host.
public struct Agent: Sendable {
    private let configuration: AgentConfiguration
    private let effects: HostEffects
    private let logger: Logger

    public init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        self.configuration = configuration
        self.effects = effects
        self.logger = logger
    }

    /// Runs until it is cancelled, the machine goes down, or `ending` is sent. In the last case, a host that leads its
    /// site hands over first, which takes up to five seconds.
    public func run(until ending: Signal = Signal()) async throws {
        let isStarted = Signal()
        try await runTogether([
            {
                let (services, facts) = try await start()
                isStarted.send()
                try await services.run(from: facts, until: ending)
            },
            {
                await ending.wait()
                // Once the services run, they end by themselves.
                if isStarted.isSent { await Signal().wait() }
            },
        ])
    }

    /// Reads the state of the host and registers it, which may wait for the hub indefinitely.
    private func start() async throws -> (AgentServices, HostFacts) {
        let record = HostRecordFiles(directory: configuration.dataDirectory, files: effects.files)
        try await record.prepare()
        let facts = try await HostFactsReader(effects: effects, record: record, address: configuration.address).facts()
        logger.notice("booted slot \(facts.booted.rawValue)")
        if let proxy = configuration.proxy { logger.notice("connecting to the hub through the proxy \(proxy)") }
        let hub = HubLink(configuration, effects: effects, logger: logger)
        let registration = try await hub.register()
        logger.notice("registered as \(registration.namespace)/\(registration.name)")
        let services = AgentServices(
            configuration: configuration, effects: effects, record: record, hub: hub, registration: registration,
            logger: logger)
        return (services, facts)
    }

    /// Releases the site's endpoint address, if the host still has it. Call it after ``run(until:)`` has ended, from a
    /// task that is not cancelled.
    public func releaseEndpoint() async {
        let address = HeldAddress(ownAddress: configuration.address, effects: effects, logger: logger)
        if let failure = await address.release() { logger.warning("cannot release the site's endpoint: \(failure)") }
    }
}

/// The concurrent parts of a registered agent.
private struct AgentServices: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    let record: HostRecordFiles
    let hub: HubLink
    let registration: HostRegistrationRecord
    let logger: Logger
    let directory: SiteDirectory
    let access: SiteAccess
    let link: MachineLink
    let handover: SiteHandover

    init(
        configuration: AgentConfiguration, effects: HostEffects, record: HostRecordFiles, hub: HubLink,
        registration: HostRegistrationRecord, logger: Logger
    ) {
        self.configuration = configuration
        self.record = record
        self.hub = hub
        self.registration = registration
        self.logger = logger
        let directory = SiteDirectory(configuration, files: effects.files)
        let handover = SiteHandover(
            hostName: configuration.name, leadership: SiteLeadership(), directory: directory, time: effects.realTime)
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
            planes: { await Planes(access: access, hub: hub).inOrder() }, time: effects.time, logger: logger)
    }

    /// Runs until it is cancelled, the machine goes down, or `ending` is sent and the host has handed over.
    func run(from facts: HostFacts, until ending: Signal) async throws {
        let prober = APIServerProber(access: access, time: effects.realTime)
        let leader = SiteLeader(
            registration: registration, effects: effects, hub: hub, access: access,
            leadership: handover.leadership,
            holder: EndpointHolder(
                namespace: registration.namespace, ownAddress: configuration.address, effects: effects,
                directory: directory, leadership: handover.leadership, logger: logger),
            logger: logger)
        try await runTogether([
            { try await keep("the balancer", balance) },
            { try await keep("the probes of the API servers", prober.run) },
            { try await keep("the site leader", leader.run) },
            {
                // The handover needs the parts above. The others stop at once: systemd ends the programs that they
                // run, which must not count as failures.
                try await runTogether([{ try await manageHost(from: facts) }, ending.wait])
                if ending.isSent { await Signal().wait() }
            },
            {
                await ending.wait()
                try Task.checkCancellation()
                try await handover.shutDown {}
            },
        ])
    }

    /// Carries out tasks, reports, and answers users, until it is cancelled.
    private func manageHost(from facts: HostFacts) async throws {
        let (events, continuation) = AsyncStream<HostEvent>.makeStream()
        let send: @Sendable (HostEvent) -> Void = { continuation.yield($0) }
        // One for all, since it makes tasks and the hourly stages take turns.
        let executor = self.executor
        let driver = HostDriver(
            effects: effects, executor: executor, handover: handover, facts: facts,
            report: { [link] in await link.take($0) }, deliver: { [link] in await link.deliverIfPossible() },
            logger: logger)
        let finder = SiteFinder(
            registration: registration, effects: effects, hub: hub, directory: directory, access: access,
            logger: logger)
        let importer = PivotImporter(
            registration: registration, configuration: configuration, effects: effects, hub: hub, machine: link,
            access: access, logger: logger)
        let introduction = HostIntroduction(
            registration: registration, facts: facts, effects: effects, record: record, hub: hub)
        let requests = HostRequests(
            configuration: configuration, bootID: facts.bootID, effects: effects, hub: hub, machine: link,
            logger: logger)
        let connections = UserConnections(
            namespace: registration.namespace, effects: effects, hub: hub, access: access, logger: logger)
        let connect: @Sendable () async throws -> Void = { try await keep("users' connections", connections.run) }
        try await runTogether([
            { try await keep("the site finder", finder.run) },
            { try await keep("the pivot importer", importer.run) },
            {
                try await ImageImport(effects: effects, logger: logger).waitUntilDone()
                try await driver.run(events, send: send)
            },
            { await link.deliverNews() },
            { try await keep("the reconcile stage", executor.keepReconciling) },
            { try await keep("the introduction", introduction.run) },
            { try await keep("the heartbeat") { try await hub.keepAlive() } },
            { try await keep("the answers to users", requests.run) },
            configuration.acceptsConnections ? connect : nil,
            {
                try await keep("the link to the plane") {
                    try await link.follow { spec in
                        await prepare(for: spec)
                        send(.specChanged(spec))
                    }
                }
            },
            { try await keep("the health checks") { try await watchHealth(send) } },
            {
                try await keep("the certificate watcher") {
                    try await CertificateWatcher(effects: effects, record: record).run(send)
                }
            },
            {
                try await keep("the resource watcher") {
                    try await ResourceWatcher(effects: effects, dataDirectory: configuration.dataDirectory).run {
                        await link.take($0)
                    }
                }
            },
        ])
    }

    private func keep(_ part: String, _ body: () async throws -> Void) async throws {
        try await keepRunning(part, time: effects.time, logger: logger, body)
    }

    /// Fetches the settings of the host's task while a plane can be reached.
    private func prepare(for spec: HostSpec) async {
        guard let target = spec.task?.target else { return }
        do {
            try await settings.prepare(for: target)
        } catch {
            logger.info("cannot fetch the settings of revision \(target.revision) in advance: \(error)")
        }
    }

    private var settings: SettingsReader {
        SettingsReader(
            configuration: configuration, record: record,
            plane: { [link, hub] in
                guard let plane = await link.plane() else { return nil }
                // A site checked its revisions when it received them. Its API server may write numbers differently.
                let key = plane.name == Planes.hub ? await hub.revisionKey : nil
                return (plane.client, plane.namespace, key)
            })
    }

    private var executor: ActionExecutor {
        let images = ImageDownloader(
            configuration: configuration, effects: effects, record: record,
            httpClient: { [hub] in await hub.httpClient() }, logger: logger)
        return ActionExecutor(
            configuration: configuration, effects: effects, record: record, images: images, settings: settings,
            site: access, logger: logger)
    }

    /// Forwards this host's connections to its site to an API server that is ready.
    private func balance() async throws {
        try await effects.balancer.forward(
            from: access.balancer, isVirtual: false, to: { [directory] in await directory.backends() },
            onListening: { [logger] port in logger.info("the balancer is listening on port \(port)") })
    }

    private func watchHealth(_ send: @Sendable (HostEvent) -> Void) async throws {
        let reader = HealthReader(
            effects: effects, hostName: configuration.name, address: configuration.address, hub: hub,
            site: access, record: record
        )
        while true {
            let observation = await reader.read()
            await link.take(observation)
            send(.health(observation.health))
            try await effects.time.sleep(for: configuration.healthInterval)
        }
    }
}

/// The planes that may have the host's HostMachine: its site, once that is known, then the hub.
struct Planes: Sendable {
    static let hub = "hub"

    let access: SiteAccess
    let hub: HubLink

    func inOrder() async -> [(name: String, client: any ResourceClient)] {
        var planes: [(name: String, client: any ResourceClient)] = []
        // A site whose authority cannot be read counts as unknown.
        if let site = try? await access.host() { planes.append(("site", site)) }
        planes.append((Self.hub, await hub.client()))
        return planes
    }
}

/// Reads the state of the host when the agent starts.
struct HostFactsReader: Sendable {
    let effects: HostEffects
    let record: HostRecordFiles
    let address: String

    func facts() async throws -> HostFacts {
        let booted: Slot = try await effects.slots.bootedSlot() == .a ? .a : .b
        var slots = HostSlots()
        slots.a = Self.content(try await effects.slots.content(of: .a))
        slots.b = Self.content(try await effects.slots.content(of: .b))
        let journal = try await record.journal()
        return HostFacts(
            booted: booted, bootID: try await effects.power.bootID(), slots: slots,
            bootBlocks: try await bootBlocks(booted, journal), journal: journal,
            hasEtcdMember: try await EtcdClient(effects: effects, address: address).isMember())
    }

    /// Returns the boot variables. If their partition cannot be mounted, a good system does without them after a while:
    /// its kubelet reaches no API server without the agent.
    private func bootBlocks(_ booted: Slot, _ journal: [UInt8]?) async throws -> BootBlocks {
        do {
            return BootBlocks(
                first: try await effects.bootLoader.readCopy(0), second: try await effects.bootLoader.readCopy(1))
        } catch let error as EffectError where error.code == .notFound {
            let unknown = BootBlocks(first: [], second: [])
            let failure = AgentStartFailure(
                uptime: effects.time.uptime, booted: booted, bootBlocks: unknown, journal: journal)
            guard failure.uptime >= AgentStartFailure.patience, !failure.restartsMachine else { throw error }
            return unknown
        }
    }

    private static func content(_ content: SlotState) -> SlotContent? {
        switch content {
        case .empty: nil
        case .partial(let image, _): .init(version: image.version, digest: image.digest, isComplete: false)
        case .complete(let image): .init(version: image.version, digest: image.digest, isComplete: true)
        }
    }
}
