import Components
import CorbelAPI
import Effects
import HostInstaller
import HostStateMachine
import HostStorage
import HubConnection
import Logging
import ResourceClient

/// Performs the actions of ``SiteTrial``, one trial at a time: for the host's tasks, and for its local UI.
struct SiteTrials: Sendable {
    /// A change in the local UI, from its request to the end of its trial.
    struct Edit: Sendable {
        let properties: SiteProperties
        /// The uptime at which it is undone.
        let deadline: Duration
        /// Whether a request that arrives now has come through the new settings.
        var isInEffect = false
        /// The user's decision.
        var keeps: Bool?
    }

    let edit = Observed<Edit?>(nil)
    /// Counts the changes of the record.
    let changes = Observed(0)
    let configuration: AgentConfiguration
    let effects: HostEffects
    let hub: HubLink
    let logger: Logger
    private let lock = AsyncSemaphore(width: 1)

    init(configuration: AgentConfiguration, effects: HostEffects, hub: HubLink, logger: Logger) {
        self.configuration = configuration
        self.effects = effects
        self.hub = hub
        self.logger = logger
    }

    var store: SiteStore { SiteStore(directory: configuration.dataDirectory, files: effects.files, logger: logger) }
    private var address: String { configuration.address }
    private var overlayLink: OverlayLink { OverlayLink(files: effects.files, commands: effects.commands) }

    /// Whether the host is a member of a cluster, or is joining one.
    func isMember() async throws -> Bool {
        try await StateStore(directory: configuration.dataDirectory, files: effects.files).hasSettings()
    }

    /// Returns the node's address of the other IP family, for a dual-stack cluster.
    func secondAddress() async throws -> String? {
        let site = await store.record().confirmed.laid(over: store.ownProperties())
        let interfaces = try await NetworkInterfaces(effects: effects).query(["address", "show"]) ?? []
        return IPAddress(address).flatMap(HostAddresses(interfaces: interfaces, site: site).second)?.description
    }

    /// Returns what the hub has to know.
    func report() async throws -> SiteReport { await store.record().report(isMember: try await isMember()) }

    // MARK: Tasks

    /// Fetches the properties of a host without a cluster from the hub, and tries them.
    ///
    /// - Throws: ``HostFailure``, as `siteFailed` if they are not in effect afterwards.
    func apply(assignment id: String) async throws {
        let confirmed = try await handle(.started).confirmed
        if confirmed.id == id { return }
        guard var assignment = try await hub.siteAssignment(), assignment.id == id else {
            throw HostFailure(.unavailable, "the hub no longer has the site properties of this task")
        }
        if let link = confirmed.overlay?.link {
            assignment.overlay?.link = link
        } else if assignment.overlay != nil {
            let link = try await overlayLink.carrier(of: address)
            assignment.overlay?.link = link
        }
        try await require(.assigned(assignment))
    }

    /// Tries the properties of a revision, or returns to them.
    ///
    /// - Parameter mayLackHub: Returns whether properties count without the hub, on a host that lacks it already.
    /// - Throws: ``HostFailure``, as `siteFailed` if they are not in effect afterwards.
    func apply(_ revision: SiteTrial.Revision, mayLackHub: () async -> Bool) async throws {
        // An interrupted trial may be why the hub is unreachable.
        try await handle(.started)
        var revision = revision
        // The other hosts of the cluster are in the host's own networks.
        revision.clusterNetworks += try await ownNetworks()
        var requiresHub = false
        if await trial().changesRoute(by: revision) {
            requiresHub = try await reachesHub() ? true : await !mayLackHub()
        }
        try await require(.revised(revision, requiresHub: requiresHub))
    }

    /// Whether the host reaches the hub in the time that a trial would give it. One failure proves nothing.
    private func reachesHub() async throws -> Bool {
        let deadline = effects.time.uptime + SiteTrial.timeout
        while try await hub.failureToConnect() != nil {
            guard effects.time.uptime < deadline else { return false }
            try await effects.time.sleep(for: SiteTrial.probeInterval)
        }
        return true
    }

    private func require(_ event: SiteTrial.Event) async throws {
        let outcome = try await handle(event).outcome
        guard outcome.result == .applied else { throw HostFailure(.siteFailed, outcome.message) }
    }

    // MARK: Trials

    /// Returns the decisions, in the stored state.
    func trial() async -> SiteTrial {
        var trial = await SiteTrial(store.record(), own: store.ownProperties(), address: address)
        trial.isLocallyManaged = configuration.isLocallyManaged
        return trial
    }

    /// Undoes an interrupted trial, and then handles an event until any trial that it starts has ended.
    @discardableResult
    func handle(_ event: SiteTrial.Event) async throws -> SiteRecord {
        await lock.enter()
        defer { lock.leave() }
        try Task.checkCancellation()
        var trial = await trial()
        var routes: ForeignRoutes?
        for first in [.started, event] {
            var next: SiteTrial.Event? = first
            while let event = next.take() {
                for action in trial.handle(event, now: effects.time.uptime) where next == nil {
                    if routes == nil, action.reloadsNetwork { routes = try? await ForeignRoutes(effects: effects) }
                    next = try await perform(action)
                }
            }
        }
        if let lost = try await routes?.restore(), !lost.isEmpty {
            logger.warning("cannot restore routes of other programs", metadata: ["destinations": "\(lost.prefix(16))"])
        }
        return trial.record
    }

    /// Performs an action, and returns the event that it causes.
    private func perform(_ action: SiteTrial.Action) async throws -> SiteTrial.Event? {
        switch action {
        case .save(let record):
            try await store.save(record)
            changes.change { $0 += 1 }
        case .apply(let change):
            logger.notice("trying new site properties")
            return try await failure(of: change).map { .failed($0) }
        case .undo(let change):
            logger.warning("returning to the previous site properties")
            if let failure = try await failure(of: change) {
                logger.error("cannot restore all site properties until a reboot", metadata: ["error": "\(failure)"])
            }
        case .probe(let properties):
            try await effects.time.sleep(for: SiteTrial.probeInterval)
            return .probed(try await probe(properties))
        case .awaitConfirmation: return try await awaitConfirmation()
        case .connect(let properties): try await hub.use(properties)
        case .restartAgent:
            logger.notice("restarting, since the host's address has changed")
            edit.change { $0 = nil }
            try await effects.time.sleep(for: AgentHost.responseTime)
            try await effects.services.restart("corbel-agent")
            // The task continues with the new address.
            await Signal().wait()
            try Task.checkCancellation()
        }
        return nil
    }

    private func failure(of change: SiteChange) async throws -> String? {
        do {
            try await SiteInstaller(files: effects.files, commands: effects.commands, services: effects.services)
                .apply(change)
            return nil
        } catch let error as EffectError {
            return error.message
        }
    }

    private func probe(_ properties: SiteProperties) async throws -> SiteTrial.Probe {
        let failure = try await hub.failureToConnect(with: properties)
        let addresses = try await probedAddresses()
        return SiteTrial.Probe(addresses: addresses, hubFailure: failure, isMember: try await isMember())
    }

    private func awaitConfirmation() async throws -> SiteTrial.Event {
        try await runTogether([
            { try await effects.time.sleep(for: SiteTrial.probeInterval) }, { await edit.wait { $0?.keeps != nil } },
        ])
        try Task.checkCancellation()
        let keeps = edit.change { edit -> Bool? in
            edit?.isInEffect = true
            return edit?.keeps
        }
        if keeps == false {
            try await effects.time.sleep(for: AgentHost.responseTime)
            return .failed("a user has undone it")
        }
        let addresses = try await probedAddresses()
        var probe = SiteTrial.Probe(addresses: addresses, hubFailure: nil, isMember: try await isMember())
        probe.isConfirmed = keeps == true
        return .probed(probe)
    }

    private func probedAddresses() async throws -> [String: [IPAddress]] {
        var addresses = try await globalAddresses().mapValues { $0.map(\.address) }
        for (id, name) in await MatchedPorts.names(commands: effects.commands) { addresses[id] = addresses[name] }
        return addresses
    }

    private func ownNetworks() async throws -> [String] {
        try await globalAddresses().values.joined().filter { $0.address == IPAddress(address) }
            .map { "\($0.address)/\($0.prefix)" }.sorted()
    }

    /// Returns the global addresses of each interface, with their prefix lengths.
    private func globalAddresses() async throws -> [String: [(address: IPAddress, prefix: Int)]] {
        var result: [String: [(address: IPAddress, prefix: Int)]] = [:]
        for interface in try await NetworkInterfaces(effects: effects).query(["address", "show"]) ?? [] {
            let entries = (interface["addr_info"]?.arrayValue ?? []).filter { $0["scope"] == "global" }
            result[interface["ifname"]?.stringValue ?? ""] = entries.compactMap { entry in
                guard let address = IPAddress(entry["local"]?.stringValue ?? "") else { return nil }
                return (address, entry["prefixlen"]?.intValue ?? address.bytes.count * 8)
            }
        }
        return result
    }
}
