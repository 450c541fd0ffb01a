import Components
import CorbelAPI
import Effects
import HostInstaller
import HostStateMachine
import HostStorage
import HubConnection
import LocalUI
import Logging
import ResourceClient
import SiteServices

/// The parts of the agent that need no registration: the local UI, the screen, the clock and the site properties.
struct AgentHost: LocalHost {
    /// How long a browser gets to load its next page, before a change that may end its connection.
    static let responseTime = Duration.seconds(2)

    enum Restart: Sendable {
        case agent
        case machine(staysOff: Bool)
    }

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
        var access: SiteAccess?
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
    let clock: ClockController
    let localHub: (any LocalHubControl)?
    let logger: Logger
    let state = Observed(State())

    var record: StateStore { StateStore(directory: configuration.dataDirectory, files: effects.files) }
    var site: SiteStore { SiteStore(directory: configuration.dataDirectory, files: effects.files, logger: logger) }

    var firstBoot: FirstBoot {
        FirstBoot(
            directory: configuration.dataDirectory, files: effects.files, commands: effects.commands,
            time: effects.time, logger: logger)
    }

    var power: HostPower {
        var handingOver = effects
        handingOver.power = state.value.power ?? effects.power
        return HostPower(configuration: configuration, effects: handingOver, link: state.value.link)
    }
    var edit: Observed<SiteTrials.Edit?> { trials.edit }

    /// Reads the state of the host. Call it before anything else.
    func prepare() async throws -> HostFacts {
        try await record.prepare()
        let facts = try await HostFactsReader(effects: effects, record: record, address: configuration.address).facts()
        try await hub.use(site.record().confirmed.laidForHub(over: site.ownProperties()))
        let hold = try? await record.read(UpdateHold.self)
        let hardware = try? await effects.files.hardware()
        // The registration reports a damaged key.
        let code = try? await hub.pairingCode()
        state.change { state in
            state.slots.booted = facts.booted
            state.slots.a = facts.slots.a?.status
            state.slots.b = facts.slots.b?.status
            state.hardware = hardware ?? HostInventory()
            state.pairingCode = code
            state.hold = hold
        }
        return facts
    }

    /// Connects the parts of a registered agent, before they run.
    func attach(_ link: MachineLink, access: SiteAccess, power: any MachinePower) async {
        state.change { state in
            state.link = link
            state.access = access
            state.power = power
            state.registration = nil
        }
        await link.record(updateHold: state.value.hold)
    }

    var components: [any Component] {
        let always: [any Component] = [
            clock, LocalEditController(trials: trials), OverlayController(trials: trials), ScreenController(host: self),
            Service("restarts", restartOnRequest),
        ]
        guard let port = configuration.localUIPort else { return always }
        return always + [Service("local UI") { try await serve(on: port) }]
    }

    private func serve(on port: Int) async throws {
        let server = LocalUIServer(
            host: self, directory: record.path(of: .localUI), files: effects.files, time: effects.time,
            random: effects.random, logger: logger)
        let isIPv6 = configuration.address.contains(":")
        let url = "https://\(SocketEndpoint(host: configuration.address, port: port))"
        // On all addresses, since a trial may change the host's own.
        try await server.run(on: isIPv6 ? "::" : "0.0.0.0", port: port) { fingerprint in
            state.change { $0.localUI = [ScreenFact("Local UI", url), ScreenFact("SHA-256", fingerprint)] }
        }
    }

    private func restartOnRequest() async throws {
        await state.wait { $0.restart != nil }
        try await effects.time.sleep(for: Self.responseTime)
        guard let restart = state.change({ $0.restart.take() }) else { return }
        logger.notice("restarting at the request of a user of the local UI")
        switch restart {
        case .agent: try await effects.services.restart("corbel-agent")
        case .machine(let staysOff): try await power.goDown(staysOff: staysOff)
        }
    }
}

/// Shows the host's state on its screen, if it has one.
private struct ScreenController: Component {
    let name = "screen"
    let host: AgentHost
    var interval: Duration? = .seconds(10)
    private let screen: RegistrationScreen

    init(host: AgentHost) {
        self.host = host
        screen = RegistrationScreen(effects: host.effects, logger: host.logger)
    }

    var inputs: [Input] { [Input(host.state) { $0.registration }, Input(host.state) { $0.localUI }] }

    mutating func reconcile() async throws {
        guard try await host.effects.files.exists(RegistrationScreen.link) else {
            interval = nil
            return
        }
        let shown = host.state.value
        if var registration = shown.registration {
            registration.localUI = shown.localUI
            await screen.show(registration)
        } else {
            await screen.show(
                await host.status(), localUI: OverlayController(trials: host.trials).facts() + shown.localUI)
        }
    }
}
