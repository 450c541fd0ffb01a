import CorbelAPI
import Effects
import HostStateMachine
import LocalUI
import Logging
import ResourceClient

/// The parts of the agent that need no registration: the local UI, the screen, the clock and the site properties.
struct AgentHost: LocalHost {
    /// How long a browser gets to load its next page, before a change that may end its connection.
    static let responseTime = Duration.seconds(2)
    private static let screenInterval = Duration.seconds(10)

    enum Restart: Sendable { case agent, machine }

    /// What the agent has found out so far.
    struct State: Sendable {
        var slots = SlotStatus()
        var hardware = HostInventory()
        var pairingCode: PairingCode?
        var hold: UpdateHold?
        /// Why the last attempt to register did not succeed.
        var registration: RegistrationStatus?
        /// `nil` until the host has registered.
        var link: MachineLink?
        /// Hands the site over before a reboot; `nil` until the host has registered.
        var power: (any MachinePower)?
        var localUI: [ScreenFact] = []
        var resetFailure: String?
        var restart: Restart?
    }

    let configuration: AgentConfiguration
    let effects: HostEffects
    let hub: HubLink
    let trials: SiteTrials
    let clock: ClockKeeper
    let localHub: (any LocalHubControl)?
    let logger: Logger
    let state = Observed(State())

    var record: HostRecordFiles { HostRecordFiles(directory: configuration.dataDirectory, files: effects.files) }
    var site: SiteStore { SiteStore(directory: configuration.dataDirectory, files: effects.files, logger: logger) }
    var holdPath: String { configuration.dataDirectory + "/update-hold.json" }

    var firstBoot: FirstBoot {
        FirstBoot(
            directory: configuration.dataDirectory, files: effects.files, commands: effects.commands,
            time: effects.time, logger: logger)
    }

    var edit: Observed<SiteTrials.Edit?> { trials.edit }

    /// Reads the state of the host. Call it before anything else.
    func prepare() async throws -> HostFacts {
        try await record.prepare()
        let facts = try await HostFactsReader(effects: effects, record: record, address: configuration.address).facts()
        try await hub.use(site.record().confirmed.laidForHub(over: site.ownProperties()))
        let hold = try? JSONValue(parsing: try await effects.files.read(holdPath, limit: 64 << 10))
        let hardware = try? await effects.files.hardware()
        // The registration reports a damaged key.
        let code = try? await hub.pairingCode()
        state.change { state in
            state.slots.booted = facts.booted
            state.slots.a = facts.slots.a?.status
            state.slots.b = facts.slots.b?.status
            state.hardware = hardware ?? HostInventory()
            state.pairingCode = code
            state.hold = hold.map { UpdateHold(json: $0) }
        }
        return facts
    }

    /// Connects the parts of a registered agent, before they run.
    func attach(_ link: MachineLink, power: any MachinePower) async {
        state.change { state in
            state.link = link
            state.power = power
            state.registration = nil
        }
        await link.record(updateHold: state.value.hold)
    }

    /// Runs until it is cancelled.
    func run() async throws {
        try await runTogether([
            { try await keepRunning("local UI", time: effects.time, logger: logger, serve) },
            { try await keepRunning("screen", time: effects.time, logger: logger, showScreen) },
            {
                try await keepRunning(
                    "site properties", time: effects.time, logger: logger, LocalEditController(trials: trials).run)
            },
            {
                try await keepRunning(
                    "overlay", time: effects.time, logger: logger, OverlayController(trials: trials).run)
            },
            { try await keepRunning("clock", time: effects.time, logger: logger, clock.run) },
            { try await keepRunning("restarts", time: effects.time, logger: logger, restartOnRequest) },
        ])
    }

    private func serve() async throws {
        guard let port = configuration.localUIPort else { return await Signal().wait() }
        let server = LocalUIServer(
            host: self, directory: configuration.dataDirectory + "/local-ui", files: effects.files, time: effects.time,
            random: effects.random, logger: logger)
        let (address, isIPv6) = (configuration.address, configuration.address.contains(":"))
        let url = "https://\(isIPv6 ? "[\(address)]" : address):\(port)"
        // On all addresses, since a trial may change the host's own.
        try await server.run(on: isIPv6 ? "::" : "0.0.0.0", port: port) { fingerprint in
            state.change { $0.localUI = [ScreenFact("Local UI", url), ScreenFact("SHA-256", fingerprint)] }
        }
    }

    private func showScreen() async throws {
        guard try await effects.files.exists(RegistrationScreen.link) else { return await Signal().wait() }
        let screen = RegistrationScreen(effects: effects, logger: logger)
        while true {
            let shown = state.value
            if var registration = shown.registration {
                registration.localUI = shown.localUI
                await screen.show(registration)
            } else {
                await screen.show(await status(), localUI: OverlayController(trials: trials).facts() + shown.localUI)
            }
            try await runTogether([
                { try await effects.time.sleep(for: Self.screenInterval) },
                { await state.wait { $0.registration != shown.registration || $0.localUI != shown.localUI } },
            ])
            try Task.checkCancellation()
        }
    }

    private func restartOnRequest() async throws {
        await state.wait { $0.restart != nil }
        try await effects.time.sleep(for: Self.responseTime)
        guard let restart = state.change({ $0.restart.take() }) else { return }
        logger.notice("restarting at the request of a user of the local UI")
        switch restart {
        case .agent: try await effects.services.restart("corbel-agent")
        case .machine: try await (state.value.power ?? effects.power).reboot()
        }
    }
}
