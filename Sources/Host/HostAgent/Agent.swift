import CloudConfig
import Components
import CorbelAPI
public import Effects
import HostStateMachine
public import HostStorage
import HubConnection
import LocalHubs
public import Logging
import SiteServices

/// The host agent: registers the host, runs its tasks, and reports its state and health.
///
/// Only the agent has side effects on a host.
public struct Agent: Sendable {
    /// `nil` unless `managementMode` is `local`.
    private let localManagement: LocalManagement?
    private let configuration: AgentConfiguration
    private let effects: HostEffects
    private let runtime: ComponentRuntime
    private let logger: Logger

    public init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        self.configuration = configuration
        self.effects = effects
        self.logger = logger
        runtime = ComponentRuntime(time: effects.time, logger: logger)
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
        let clock = try await ClockController(configuration, effects: effects, hub: hub, logger: logger)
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
            { try await runtime.run(host.components) },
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
        if let localManagement { return try await localManagement.run(in: runtime) }
        let stop = Service("former hub") {
            try await StandbyHub(configuration, effects: effects, logger: logger).stopFormerHub()
            await Signal().wait()
        }
        try await runtime.run(configuration.assignedHub == nil ? [] : [stop])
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
        await host.attach(services.link, access: services.access, power: services.effects.power)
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
            registration: registration, runtime: runtime, logger: logger)
    }

    /// Releases the site's endpoint address, if the host still has it. Call it after ``run(until:)`` has ended, from a
    /// task that is not cancelled.
    public func releaseEndpoint() async {
        // The only API server listens on that address itself.
        if await SiteDirectory(configuration, files: effects.files).isOnlyServer() { return }
        let address = HeldAddress(ownAddress: configuration.address, effects: effects, logger: logger)
        guard let failure = await address.release() else { return }
        logger.warning("cannot release the site's endpoint", metadata: ["error": "\(failure)"])
    }
}
