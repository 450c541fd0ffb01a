import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import Logging
import SiteServices

/// Keeps the host's clock right: configures chronyd, sets the clock when `HostClock` says so, and measures its skew.
///
/// A member of a cluster saves `HostClock.record` and the addresses of its NTP clients in `clock.json`. After a power
/// failure, the site may need the time before it has an API server.
actor ClockController: Component {
    nonisolated let name = "clock"
    /// The time between two rounds, in the first minutes after a start and later.
    private static let intervals = (starting: Duration.seconds(5), running: Duration.seconds(60))
    /// How long chronyd gets to find the control plane before the hub is consulted.
    private static let searchTime = Duration.seconds(30)
    /// How long a response of the hub counts as current.
    private static let hubTimeLifetime = Duration.seconds(300)

    private let configuration: AgentConfiguration
    private let effects: HostEffects
    private let hub: HubLink
    private let logger: Logger
    private let service: TimeService
    /// The uptime at which the agent has started.
    private let start: Duration
    private var clock: HostClock
    private var chrony = ChronyConfiguration()
    private var status = ClockStatus()
    /// The configuration that chronyd has been started with.
    private var runningConfiguration: String?
    private var savedRecord: JSONValue?
    private var nextHubRequest = Duration.zero
    private var nextHardwareWrite = Duration.zero
    private var site: (link: MachineLink, addresses: @Sendable () async -> [String])?

    /// Judges the clock. If it has gone backwards, it continues from the last known time, at which the host's
    /// certificates were valid.
    init(_ configuration: AgentConfiguration, effects: HostEffects, hub: HubLink, logger: Logger) async throws {
        self.configuration = configuration
        self.effects = effects
        self.hub = hub
        self.logger = logger
        service = TimeService(effects: effects)
        start = effects.time.uptime
        let record = try? JSONValue(parsing: await effects.files.read(Self.path(configuration), limit: 1 << 20))
        clock = await HostClock(
            record: record, role: SiteDirectory(configuration, files: effects.files).clockRole(),
            bootID: try effects.power.bootID(), now: effects.time.now, uptime: effects.time.uptime)
        chrony.clients = (record?["clients"]?.stringList ?? []).compactMap { IPAddress($0) }
        guard clock.confidence == .lost, effects.time.now < clock.lastKnownTime, await !service.isSynchronized() else {
            return
        }
        await step(to: clock.lastKnownTime, source: "the last known time")
    }

    /// Connects the parts of a registered agent.
    ///
    /// - Parameter addresses: Returns the addresses of the cluster's hosts; none while they are unknown.
    func attach(_ link: MachineLink, addresses: @escaping @Sendable () async -> [String]) { site = (link, addresses) }

    /// Gives an improbable clock some time to be corrected. By such a clock all certificates have expired, and the
    /// host would replace them.
    func waitWhileImprobable() async throws {
        while clock.confidence == .improbable, isStarting { try await effects.time.sleep(for: .seconds(1)) }
    }

    /// Sets the clock at the request of a user.
    func set(_ time: Timestamp) async throws {
        try await service.set(time)
        clock.setByUser(to: time)
        runningConfiguration = nil
        try await save()
    }

    nonisolated var interval: Duration? { isStarting ? Self.intervals.starting : Self.intervals.running }

    /// Performs one round.
    func reconcile() async throws {
        // A new directory reads the disk, to which the registered agent saves what it learns.
        let directory = SiteDirectory(configuration, files: effects.files)
        let (role, isManaged) = (await directory.clockRole(), try await service.isManaged())
        chrony.controlPlane = await directory.otherServers().compactMap { IPAddress($0.host) }
        let sources = isManaged ? await service.sources() : []
        var stratum = sources.first(where: \.isSelected)?.stratum
        // The machine's own time service does not tell its stratum, and follows no host of the cluster.
        if !isManaged, clock.confidence != .established, await service.isSynchronized() { stratum = 1 }
        clock.observe(role: role, sourceStratum: stratum, now: effects.time.now, uptime: effects.time.uptime)
        if await isHubRequestDue() { try await consultHub() }
        await report(sources)
        if isManaged { try await maintainChrony() }
        try await save()
    }

    private nonisolated var isStarting: Bool { effects.time.uptime - start < HostClock.gracePeriod }

    // MARK: The hub

    private func isHubRequestDue() async -> Bool {
        guard clock.consultsHub, !hub.url.isEmpty, effects.time.uptime >= nextHubRequest else { return false }
        // A local hub has the clock of one of the cluster's hosts, possibly of this one.
        if configuration.isLocallyManaged, clock.role != .unassigned { return false }
        if !chrony.controlPlane.isEmpty, effects.time.uptime - start < Self.searchTime { return false }
        return await heartbeatTime()?.agrees(with: effects.time) != true || clock.isUnverified
    }

    private func consultHub() async throws {
        let signed: HubTime
        do {
            signed = try await hub.signedTime(effects: effects)
        } catch {
            try Task.checkCancellation()
            let isUnsigned = (error as? StatusError)?.reason == .unauthorized
            if isUnsigned { nextHubRequest = effects.time.uptime + Self.hubTimeLifetime }
            return logger.log(
                level: isUnsigned ? .warning : .debug, "cannot get the hub's time", metadata: ["error": "\(error)"])
        }
        nextHubRequest = effects.time.uptime + Self.hubTimeLifetime
        if !signed.agrees(with: effects.time) {
            let time = signed.now(by: effects.time)
            guard clock.accepts(hubTime: time, now: effects.time.now) else {
                return logger.warning(
                    "ignoring the hub's time; check the clocks of both",
                    metadata: ["hub": "\(time)", "host": "\(effects.time.now)"])
            }
            guard await step(to: time, source: "the hub") else { return }
        }
        clock.agreeWithHub(now: effects.time.now, uptime: effects.time.uptime)
    }

    private func heartbeatTime() async -> HubTime? {
        await hub.heartbeatTime.flatMap { effects.time.uptime - $0.uptime < Self.hubTimeLifetime ? $0 : nil }
    }

    // MARK: Effects

    /// Sets the clock, and returns whether that has worked. An agent in a container has no right to.
    @discardableResult
    private func step(to time: Timestamp, source: String) async -> Bool {
        let before = effects.time.now
        do {
            try await service.set(time)
        } catch {
            logger.warning("cannot set the clock", metadata: ["to": "\(time)", "error": "\(error)"])
            return false
        }
        logger.notice("set the clock", metadata: ["from": "\(before)", "to": "\(time)", "source": "\(source)"])
        // The measurements of chronyd are void.
        runningConfiguration = nil
        return true
    }

    private func maintainChrony() async throws {
        if clock.role != .server {
            chrony.clients = []
        } else if let addresses = await site?.addresses(), !addresses.isEmpty {
            chrony.clients = addresses.compactMap { IPAddress($0) }
        }
        chrony.externalSources = await service.externalSources()
        chrony.confidence = clock.role == .server ? clock.confidence : nil
        let text = chrony.text
        if text != runningConfiguration {
            try await service.start(with: text)
            runningConfiguration = text
        }
        // The kernel does this only for a clock that follows a source, which the site's leading clock does not.
        if clock.confidence == .established, effects.time.uptime >= nextHardwareWrite {
            nextHardwareWrite = effects.time.uptime + .seconds(86_400)
            await service.writeHardwareClock()
        }
    }

    private func report(_ sources: [ChronySource]) async {
        // Hosts that have just booted are still finding the time.
        let established = sources.filter {
            $0.stratum < ClockConfidence.plausible.stratum && $0.address.map(chrony.controlPlane.contains) == true
        }
        let hubOffset = await heartbeatTime().map { effects.time.now - $0.now(by: effects.time) }
        status.record(hub: hubOffset, controlPlane: isStarting ? [] : established.map(\.offset))
        status.isUnverified = clock.isUnverified
        await site?.link.record(status)
    }

    private func save() async throws {
        var record = clock.record
        record["clients"] = .array(chrony.clients.map { .string("\($0)") })
        guard clock.role != .unassigned, record != savedRecord else { return }
        try await effects.files.writeDurably(Self.path(configuration), record.encoded, mode: 0o600)
        savedRecord = record
    }

    private static func path(_ configuration: AgentConfiguration) -> String {
        StateFile.clock.path(in: configuration.dataDirectory)
    }
}

extension SiteDirectory {
    fileprivate func clockRole() async -> HostClock.Role {
        if await hasAPIServer() { return .server }
        return await servers().isEmpty ? .unassigned : .client
    }
}
