public import Components
import CorbelAPI
public import Effects
public import HostStateMachine
public import HubConnection

/// Hands the site's leadership and endpoint to another host before this one goes down or restarts its datastore member,
/// and redirects new connections before its API server restarts.
public struct SiteHandover: Sendable {
    /// The longest time that a handover delays anything.
    static let timeout = EndpointPolicy.successorTimeout + .seconds(1)
    /// The time for which a host that is going down stays out of the election. If it still runs then, its shutdown
    /// has failed.
    static let shutdownTimeout = Duration.seconds(120)

    let hostName: String
    public let leadership: SiteLeadership
    let directory: SiteDirectory
    let time: any TimeSource

    public init(hostName: String, leadership: SiteLeadership, directory: SiteDirectory, time: any TimeSource) {
        self.hostName = hostName
        self.leadership = leadership
        self.directory = directory
        self.time = time
    }

    /// Runs `body`, which performs `operation`, after any handover that the operation needs. ``HandoverPower`` covers
    /// reboots, since users can request those too.
    public func perform<Value: Sendable>(
        _ operation: HostAction.Operation, _ body: @Sendable () async throws -> Value
    ) async throws -> Value {
        switch operation {
        case .resetHost, .removeDatastoreMember(_, of: hostName):
            return try await handOver(stayingOutFor: .zero, then: body)
        case .runSteps(.upgradeKubernetes), .runSteps(.undoUpgrade), .renewCertificates:
            // Requests on the leader's open connection hang while its datastore member restarts. It would lose its
            // lease, and the endpoint would have no holder until that lease expires. The host is a candidate again at
            // once, in case no other has taken over.
            try await handOver(stayingOutFor: .zero) {}
            return try await directory.preferringOtherServers(body)
        case .runSteps, .applyConfiguration: return try await directory.preferringOtherServers(body)
        default: return try await body()
        }
    }

    /// Hands over, and runs `body`, which starts the shutdown of the agent or the machine. If it throws, the host takes
    /// part in the election again.
    public func shutDown(_ body: @Sendable () async throws -> Void) async throws {
        try await handOver(stayingOutFor: Self.shutdownTimeout, then: body)
    }

    /// Hands over if the host leads although the hub refuses it, until it is cancelled. Only another leader can bring
    /// the news of its revocation to the site.
    public func yieldWhileRevoked(_ session: Observed<SessionState>) async throws {
        while true {
            await leadership.untilChange(from: nil)
            await session.wait { $0.failure?.reason == .forbidden && $0.failure?.message.hasSuffix("revoked") == true }
            try Task.checkCancellation()
            guard leadership.term != nil else { continue }
            try await handOver(stayingOutFor: .seconds(15)) {}
            // The other hosts may be revoked too.
            try await time.sleep(for: .seconds(600))
        }
    }

    /// The host stays out of the election while `body` runs and, if it succeeds, for `duration` after it.
    public func handOver<Value: Sendable>(
        stayingOutFor duration: Duration, then body: @Sendable () async throws -> Value
    ) async throws -> Value {
        // The only control-plane host has no successor, and serves the endpoint for as long as it can.
        if await directory.otherServers().isEmpty { return try await body() }
        var notBefore = Duration.zero
        leadership.withdraw()
        defer { leadership.rejoin(notBefore: notBefore) }
        try await runTogether([{ await leadership.untilHandedOver() }, { try await time.sleep(for: Self.timeout) }])
        try Task.checkCancellation()
        let value = try await body()
        notBefore = time.uptime + duration
        return value
    }
}

/// The power control of a host that hands over before every reboot.
public struct HandoverPower: MachinePower {
    let machine: any MachinePower
    let handover: SiteHandover

    public init(machine: any MachinePower, handover: SiteHandover) {
        self.machine = machine
        self.handover = handover
    }

    public func bootID() async throws -> String { try await machine.bootID() }

    public func reboot() async throws { try await handover.shutDown { try await machine.reboot() } }

    public func powerOff() async throws { try await handover.shutDown { try await machine.powerOff() } }
}
