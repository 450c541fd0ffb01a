public import CorbelAPI

/// Decides how a host applies site properties: it tries them, keeps them if it still reaches the hub, and otherwise
/// returns to the previous ones. A change in the local UI is kept if its user confirms it instead.
///
/// Every other trial is a part of a task. The properties that a revision has replaced stay in the record, because the
/// task may still fail its validation.
///
/// A member of a cluster gets another address only if the `nodeAddresses` of a revision exclude its current one. The
/// agent keeps running with the old address until the task reboots the host.
public struct SiteTrial: Sendable {
    /// How long the host may take to reach the hub. A switch may block a port for 30 seconds, and DHCP comes after it.
    public static let timeout = Duration.seconds(90)
    /// How long a user may take to confirm, which includes signing in at a new address.
    public static let confirmationTimeout = Duration.seconds(180)
    /// The pause before each probe.
    public static let probeInterval = Duration.seconds(5)
    /// The number of consecutive probes that have to succeed. The first may have come before the change took effect.
    private static let requiredSuccesses = 2
    private static let interruption = "the agent or the host restarted during the trial"

    public enum Event: Sendable {
        /// The agent has started, perhaps after a crash.
        case started
        /// A task of a host without a cluster.
        case assigned(SiteAssignment)
        /// A task applies a revision, or rolls back to it.
        case revised(Revision, requiresHub: Bool)
        /// The host runs this revision without a task that applies it. That completes an interrupted rollback.
        case resumed(revision: String)
        /// A user of the local UI has replaced the local properties.
        case edited(SiteProperties, isMember: Bool)
        /// The change of a trial could not be made, or its user has withdrawn it.
        case failed(String)
        case probed(Probe)
    }

    /// The site properties of a revision, for one host.
    public struct Revision: Sendable, Hashable {
        public var name: String
        public var shared: SiteProperties
        /// `nil` for those that the host has joined with.
        public var own: SiteProperties?
        /// The addresses that need no proxy.
        public var clusterNetworks: [String]
        /// Whether the host joins the cluster. It then keeps its own properties.
        public var isJoining = false
        /// Whether the task can give the node another address.
        public var mayChangeAddress = false

        public init(name: String, shared: SiteProperties, own: SiteProperties?, clusterNetworks: [String]) {
            self.name = name
            self.shared = shared
            self.own = own
            self.clusterNetworks = clusterNetworks
        }
    }

    /// What a host observes during a trial.
    public struct Probe: Sendable {
        /// The global addresses of each network interface, by its name, and also by its ID if a `match` selects it.
        public var addresses: [String: [IPAddress]]
        /// Why the hub was not reached over a new connection; `nil` if it was.
        public var hubFailure: String?
        /// Whether the host is a member of a cluster.
        public var isMember: Bool
        /// Whether a browser has confirmed the local change since it took effect.
        public var isConfirmed = false

        public init(addresses: [String: [IPAddress]], hubFailure: String?, isMember: Bool) {
            self.addresses = addresses
            self.hubFailure = hubFailure
            self.isMember = isMember
        }
    }

    /// What the host does. An action starts once the one before it has succeeded.
    public enum Action: Sendable, Hashable {
        case save(SiteRecord)
        /// Makes the change of a trial, or else reports ``Event/failed(_:)``.
        case apply(SiteChange)
        case undo(SiteChange)
        /// Waits for ``SiteTrial/probeInterval``, connects to the hub with the properties, and reports a probe.
        case probe(SiteProperties)
        /// Waits as long for the user, and reports a probe without connecting to the hub.
        case awaitConfirmation
        /// Connects to the hub with the properties from now on.
        case connect(SiteProperties)
        /// Restarts the agent, whose address has changed.
        case restartAgent

        /// Whether it configures network interfaces anew.
        public var reloadsNetwork: Bool {
            switch self {
            case .apply(let change), .undo(let change): change.reloadsNetwork
            default: false
            }
        }
    }

    public private(set) var record: SiteRecord
    /// Whether the site's own hosts run the hub.
    public var isLocallyManaged = false
    /// The properties in the host's own user data.
    private let own: SiteProperties
    private let address: String
    private var deadline = Duration.zero
    private var successes = 0
    /// Whether the trial fails unless the host reaches the hub.
    private var requiresHub = true
    /// Whether the trial gives a member another address.
    private var movesMember = false

    /// - Parameter address: The address that the agent runs with.
    public init(_ record: SiteRecord, own: SiteProperties, address: String) {
        self.record = record
        self.own = own
        self.address = address
    }

    /// - Parameter now: The host's uptime.
    public mutating func handle(_ event: Event, now: Duration) -> [Action] {
        switch (event, record.trial) {
        case (.started, let trial?): undo(trial, because: Self.interruption)
        case (.assigned(let assignment), nil):
            start(assignment.succeeding(record.confirmed), isLocal: false, isMember: false, now: now)
        case (.revised(let revision, let requiresHub), nil): apply(revision, requiresHub: requiresHub, now: now)
        case (.resumed(let name), nil): rollBack(to: name).map { $0 + restartIfMoved } ?? []
        case (.edited(let local, let isMember), nil):
            start(assignment(with: local), isLocal: true, isMember: isMember, now: now)
        case (.failed(let reason), let trial?): undo(trial, because: reason)
        case (.probed(let probe), let trial?) where record.isLocal: judgeLocal(probe, of: trial, now: now)
        case (.probed(let probe), let trial?): judge(probe, of: trial, now: now)
        default: []
        }
    }

    /// Whether applying a revision starts a trial that changes how the host reaches the hub.
    public func changesRoute(by revision: Revision) -> Bool {
        guard ![record.confirmed.id, record.previous?.id].contains(revision.name) else { return false }
        return changesRoute(to: assignment(of: revision))
    }

    /// Whether applying a revision, or returning to it, changes network interfaces.
    public func changesInterfaces(by revision: Revision) -> Bool {
        guard revision.name != record.confirmed.id else { return false }
        return assignment(of: revision).laid(over: own).links != record.confirmed.laid(over: own).links
    }

    private func changesRoute(to assignment: SiteAssignment) -> Bool {
        var (old, new) = (record.confirmed.laidForHub(over: own), assignment.laidForHub(over: own))
        (old.ntpServers, new.ntpServers) = ([], [])
        return old != new
    }

    private func assignment(of revision: Revision) -> SiteAssignment {
        var assignment = record.confirmed
        assignment.id = revision.name
        assignment.shared = revision.shared
        assignment.clusterNetworks = revision.clusterNetworks
        if !revision.isJoining { assignment.own = revision.own ?? record.joinedWith.own }
        return assignment.succeeding(record.confirmed)
    }

    private mutating func apply(_ revision: Revision, requiresHub: Bool, now: Duration) -> [Action] {
        record.isLocal = false
        // A cluster that was created again has revisions of the same names.
        if revision.name == record.confirmed.id, !revision.isJoining || revision.shared == record.confirmed.shared {
            // This is the rollback after a failed trial, or a step that is repeated.
            return record.outcome.result == .applied ? [] : [conclude(.applied, "")]
        }
        if !revision.isJoining, let actions = rollBack(to: revision.name) { return actions }
        if revision.isJoining { record.joinedWith = record.confirmed }
        let assignment = assignment(of: revision)
        let isTested = requiresHub && changesRoute(to: assignment)
        defer { self.requiresHub = isTested }
        let properties = assignment.laid(over: own)
        let moves =
            revision.mayChangeAddress && !isLocallyManaged && !selectsAddress(properties, overlay: assignment.overlay)
            && properties.nodeAddresses != record.confirmed.laid(over: own).nodeAddresses
        return start(assignment, isLocal: false, isMember: true, moves: moves, now: now)
    }

    /// Returns to the previous properties, which need no trial; `nil` unless they are those of the revision.
    private mutating func rollBack(to revision: String) -> [Action]? {
        guard let previous = record.previous, previous.id == revision else { return nil }
        let change = SiteChange(from: record.confirmed, to: previous, over: own, legacy: legacyNetwork)
        (record.confirmed, record.previous, record.isLocal) = (previous, nil, false)
        record.address = record.previousAddress.take() ?? record.address
        return change.isEmpty ? [conclude(.applied, "")] : [.undo(change), conclude(.applied, ""), reconnection]
    }

    private var restartIfMoved: [Action] { record.address ?? address == address ? [] : [.restartAgent] }
    private var legacyNetwork: SiteNetwork? { record.legacyNetwork(over: own) }
    private var reconnection: Action { .connect(record.confirmed.laidForHub(over: own)) }

    private func assignment(with local: SiteProperties) -> SiteAssignment {
        var assignment = record.confirmed
        assignment.local = local
        return assignment
    }

    private mutating func start(
        _ assignment: SiteAssignment, isLocal: Bool, isMember: Bool, moves: Bool = false, now: Duration
    ) -> [Action] {
        (record.isLocal, requiresHub) = (isLocal, true)
        movesMember = moves
        let properties = assignment.laid(over: own)
        if let problem = properties.problems(at: "site", allowsCredentials: true).first {
            return [conclude(.refused, problem.description)]
        }
        let isSelected = selectsAddress(properties, overlay: assignment.overlay)
        if isMember, !moves, let address = IPAddress(address), !properties.mayKeep(address) || !isSelected {
            return [conclude(.refused, SiteProperties.fixedAddressRule(for: self.address))]
        }
        if let refusal = refusal(of: assignment.overlay, isMember: isMember) {
            return [conclude(.refused, refusal)]
        }
        let change = SiteChange(from: record.confirmed, to: assignment, over: own, legacy: legacyNetwork)
        let keepsChoice = properties.nodeAddresses == record.confirmed.laid(over: own).nodeAddresses
        if change.isEmpty, keepsChoice { return confirm(assignment) }
        record.trial = assignment
        (deadline, successes) = (now + (isLocal ? Self.confirmationTimeout : Self.timeout), 0)
        let interruption = conclude(.rolledBack, Self.interruption)
        return [interruption, .apply(change), isLocal ? .awaitConfirmation : .probe(assignment.laidForHub(over: own))]
    }

    /// Whether `nodeAddresses` allows the host's address. An overlay gives a host its address instead.
    private func selectsAddress(_ properties: SiteProperties, overlay: OverlayInterface?) -> Bool {
        overlay != nil || IPAddress(address).map { properties.selects($0) } ?? true
    }

    private func refusal(of overlay: OverlayInterface?, isMember: Bool) -> String? {
        guard overlay != record.confirmed.overlay else { return nil }
        if isMember { return SiteProperties.fixedAddressRule(for: address) }
        guard let overlay else { return nil }
        if isLocallyManaged { return "a local hub needs fixed addresses; remove spec.network.overlay" }
        return overlay.link.isEmpty ? "the overlay needs an interface with a default route" : nil
    }

    private mutating func judge(_ probe: Probe, of trial: SiteAssignment, now: Duration) -> [Action] {
        let properties = trial.laidForHub(over: own)
        if let failure = failure(in: probe, of: properties) {
            successes = 0
            let mayRecover = now < deadline && !hasLostAddress(probe, with: properties)
            return mayRecover ? [.probe(properties)] : undo(trial, because: failure)
        }
        successes += 1
        guard successes >= Self.requiredSuccesses else { return [.probe(properties)] }
        return keep(trial, after: probe)
    }

    private mutating func judgeLocal(_ probe: Probe, of trial: SiteAssignment, now: Duration) -> [Action] {
        let properties = trial.laidForHub(over: own)
        guard probe.isConfirmed || now >= deadline || hasLostAddress(probe, with: properties) else {
            return [.awaitConfirmation]
        }
        if let failure = failure(in: probe, of: properties) { return undo(trial, because: failure) }
        if probe.isConfirmed { return keep(trial, after: probe) }
        return undo(trial, because: "no browser confirmed it within \(Self.confirmationTimeout.goNotation)")
    }

    private mutating func keep(_ trial: SiteAssignment, after probe: Probe) -> [Action] {
        let properties = trial.laidForHub(over: own)
        let stays = hasAddress(probe) && selectsAddress(properties, overlay: trial.overlay)
        let replacement = stays ? nil : newAddress(in: probe, of: properties)?.description
        guard let moved = trial.overlay?.address ?? replacement, moved != address else { return confirm(trial) }
        record.address = moved
        return confirm(trial, previousAddress: movesMember ? address : nil) + (movesMember ? [] : [.restartAgent])
    }

    private func failure(in probe: Probe, of properties: SiteProperties) -> String? {
        let links = properties.links
        if let missing = links.first(where: { probe.addresses[$0.id] == nil }) {
            let known = probe.addresses.keys.sorted().prefix(16).joined(separator: ", ")
            guard let match = missing.device.match else {
                return "the host has no interface \(missing.id), only \(known)"
            }
            return "none of the interfaces \(known) is \(missing.id), which must match \(match.json.encodedText)"
        }
        for link in links {
            let missing = link.device.ipAddresses.first { probe.addresses[link.id]?.contains($0) != true }
            if let missing { return "\(link.id) did not get the address \(missing)" }
        }
        for (index, wanted) in properties.nodeAddresses.enumerated()
        where !probe.addresses.values.joined().contains(where: { properties.selects($0, asSecond: index > 0) }) {
            return "the host has no address that matches \(wanted) (nodeAddresses)"
        }
        if let overlay = record.trial?.overlay, let reason = Self.problem(of: overlay, in: probe) { return reason }
        if probe.isMember, !movesMember, !hasAddress(probe) { return SiteProperties.fixedAddressRule(for: address) }
        guard requiresHub else { return nil }
        return probe.hubFailure.map { "the host did not reach the hub within \(Self.timeout.goNotation): \($0)" }
    }

    /// The hub is outside the overlay, so reaching it shows nothing about that.
    private static func problem(of overlay: OverlayInterface, in probe: Probe) -> String? {
        let outer = (probe.addresses[overlay.link] ?? []).filter { $0.bytes.count == 4 }
        if outer.isEmpty { return "\(overlay.link) carries the overlay, and needs an IPv4 address" }
        let conflict = outer.first { IPAddressRange(overlay.cidr)?.contains($0) == true }
        return conflict.map { "\(overlay.link) has \($0), so spec.network.overlay.cidr must be another range" }
    }

    private func hasAddress(_ probe: Probe) -> Bool {
        probe.addresses.values.joined().contains { $0 == IPAddress(address) }
    }

    /// Whether a member lacks its address, and no DHCP server can return it. Waiting would not help.
    private func hasLostAddress(_ probe: Probe, with properties: SiteProperties) -> Bool {
        let links = properties.links
        guard probe.isMember, !movesMember else { return false }
        return !hasAddress(probe) && !links.isEmpty && !links.contains { $0.device.usesDHCP }
    }

    /// Returns the first address that `nodeAddresses` allows: of the interface that has carried the overlay, of that
    /// with a gateway, or else of the first that has one.
    private func newAddress(in probe: Probe, of properties: SiteProperties) -> IPAddress? {
        let listed = properties.links.filter(\.device.isRouted) + properties.links
        let carrier: [String] = record.confirmed.overlay.map { [$0.link] } ?? []
        let names = carrier + listed.map(\.id) + probe.addresses.keys.sorted()
        return names.flatMap { probe.addresses[$0] ?? [] }.first { properties.selects($0) }
    }

    private mutating func confirm(_ assignment: SiteAssignment, previousAddress: String? = nil) -> [Action] {
        let needsConnection = record.trial != nil || changesRoute(to: assignment)
        record.previous = record.isLocal ? nil : record.confirmed
        record.previousAddress = previousAddress
        (record.confirmed, record.trial) = (assignment, nil)
        return [conclude(.applied, "")] + (needsConnection ? [reconnection] : [])
    }

    private mutating func undo(_ trial: SiteAssignment, because reason: String) -> [Action] {
        record.trial = nil
        let change = SiteChange(from: trial, to: record.confirmed, over: own, legacy: legacyNetwork)
        // The connections from before the trial may have broken unnoticed.
        return [.undo(change), conclude(.rolledBack, reason), reconnection]
    }

    private mutating func conclude(_ result: SiteOutcome.Result, _ message: String) -> Action {
        let outcome = SiteOutcome {
            $0.result = result
            $0.message = message
        }
        if record.isLocal { record.localOutcome = outcome } else { record.outcome = outcome }
        return .save(record)
    }
}
