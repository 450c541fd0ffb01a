import CorbelAPI
import Effects
import HostStateMachine
import Logging
import ResourceClient

/// Gets the host's site properties from the hub and the local UI, performs the actions of ``SiteTrial``, and reports
/// the outcome.
struct SitePropertyKeeper: Sendable {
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

    let edit: Observed<Edit?>
    let address: String
    let effects: HostEffects
    let store: SiteStore
    let hub: HubLink
    /// Returns whether the host is a member of a cluster.
    let isMember: @Sendable () async throws -> Bool
    /// Returns whether a task is disrupting the host. A trial would make its steps or its health checks fail.
    let isBusy: @Sendable () async -> Bool
    let logger: Logger
    var isLocallyManaged = false

    private var overlayLink: OverlayLink { OverlayLink(files: effects.files, commands: effects.commands) }

    /// Runs until it is cancelled.
    func run() async throws {
        var trial = await SiteTrial(store.record(), own: store.ownProperties(), address: address)
        trial.isLocallyManaged = isLocallyManaged
        try await handle(.started, in: &trial)
        // The hub also changes the EdgeHost when its cluster or the proxy's Secret changes.
        var known: String?
        while true {
            let overlay = trial.record.confirmed.overlay
            // The waits below may end at once. If this fails, `maintain` tries again and says why.
            if let overlay { try? await overlayLink.bringUp(overlay) }
            try await runTogether([
                { [known] in await hub.session.wait { $0.hostVersion != nil && $0.hostVersion != known } },
                { await edit.wait { $0 != nil } }, { try await maintain(overlay) },
            ])
            try Task.checkCancellation()
            if let properties = edit.value?.properties {
                defer { edit.change { $0 = nil } }
                try await effects.time.sleep(for: AgentHost.responseTime)
                try await handle(.edited(properties, isMember: try await isMember()), in: &trial)
                known = nil
            }
            guard let version = hub.session.value.hostVersion else { continue }
            known = try await synchronize(&trial) ? version : nil
            while known == nil, await isBusy() { try await effects.time.sleep(for: .seconds(5)) }
        }
    }

    /// Keeps the overlay up until it is cancelled. Its link may appear late, and the kernel deletes it with its link.
    private func maintain(_ overlay: OverlayInterface?) async throws {
        guard let overlay else { return await Signal().wait() }
        try await keepRunning("overlay", time: effects.time, logger: logger) {
            try await overlayLink.bringUp(overlay)
            while try await overlayLink.exists() { try await effects.time.sleep(for: .seconds(5)) }
        }
    }

    /// Returns the address outside the overlay for the host's screen, if it has an overlay.
    func overlayFacts() async -> [ScreenFact] {
        guard let overlay = await store.record().confirmed.overlay,
            let outer = try? await overlayLink.outerAddress(of: overlay)
        else { return [] }
        return [ScreenFact("On the LAN", outer)]
    }

    /// Tries the hub's assignment if it is new. Returns whether the hub knows its outcome.
    func synchronize(_ trial: inout SiteTrial) async throws -> Bool {
        while var assignment = try await hub.siteAssignment(reporting: trial.record.report, address: address) {
            if assignment.id == trial.record.outcome.id { break }
            if await isBusy() { return false }
            // The other hosts of the cluster are in the host's own networks.
            if !assignment.clusterNetworks.isEmpty { assignment.clusterNetworks += try await ownNetworks() }
            if let link = trial.record.confirmed.overlay?.link {
                assignment.overlay?.link = link
            } else if assignment.overlay != nil {
                let link = try await overlayLink.carrier(of: address)
                assignment.overlay?.link = link
            }
            try await handle(.assigned(assignment, isMember: try await isMember()), in: &trial)
        }
        return true
    }

    private func handle(_ first: SiteTrial.Event, in trial: inout SiteTrial) async throws {
        var next: SiteTrial.Event? = first
        while let event = next {
            next = nil
            for action in trial.handle(event, now: effects.time.uptime) where next == nil {
                next = try await perform(action)
            }
        }
    }

    /// Performs an action, and returns the event that it causes.
    private func perform(_ action: SiteTrial.Action) async throws -> SiteTrial.Event? {
        switch action {
        case .save(let record): try await store.save(record)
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
        let addresses = try await globalAddresses().mapValues { $0.map(\.address) }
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
        let addresses = try await globalAddresses().mapValues { $0.map(\.address) }
        var probe = SiteTrial.Probe(addresses: addresses, hubFailure: nil, isMember: try await isMember())
        probe.isConfirmed = keeps == true
        return .probed(probe)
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
