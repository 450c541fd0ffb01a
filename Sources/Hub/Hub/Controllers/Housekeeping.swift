import APIServer
import Effects
import HostRegistration

/// Background work that exactly one hub per store runs: marking hosts unreachable, garbage collection, signing
/// certificates and revisions, tenants, compaction, and deleting expired events, signing requests and host requests.
struct Housekeeping: Sendable {
    let monitor: HeartbeatMonitor
    let collector: GarbageCollector
    let compactor: HistoryCompactor
    let events: EventCleaner
    let signingRequests: SigningRequestCleaner
    let hostRequests: HostRequestCleaner
    let clientCertificates: ClientCertificateSigner
    let revisions: RevisionSigner
    let tenants: TenantController
    /// Collects the garbage of the registry.
    let blobs: @Sendable () async throws -> Void
    /// Looks for snapshots whose archives are lost.
    var archives: (@Sendable () async throws -> Void)?
    /// Copies notifications into the timelines of their clusters.
    var timelines: (@Sendable () async throws -> Void)?
    /// Reconciles the `HostKeyClaims`.
    var hostKeys: (@Sendable () async throws -> Void)?

    /// Runs until it is cancelled.
    func run() async throws {
        try await runTogether([
            { try await monitor.lead() }, collector.run, compactor.run, events.run, signingRequests.run,
            hostRequests.run, clientCertificates.run, revisions.run, tenants.run, blobs, archives, timelines, hostKeys,
        ])
    }
}
