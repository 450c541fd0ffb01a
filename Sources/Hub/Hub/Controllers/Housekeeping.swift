import APIServer
import Effects
import EffectsLinux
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
    /// Copies notifications into the timelines of their clusters.
    var timelines: (@Sendable () async throws -> Void)?
    /// More periodic work that reads all objects of some kinds.
    var scans: [@Sendable () async throws -> Void] = []
    /// Returns when the hosts have had the time to reconnect after a start. No scan begins before that, nor does
    /// garbage collection, which reads all objects first.
    var waitForHosts: @Sendable () async throws -> Void = {}

    /// Runs until it is cancelled.
    func run() async throws {
        let deferred: @Sendable () async throws -> Void = {
            try await waitForHosts()
            try await withTaskExecutorPreference(WorkLane.controllers) {
                try await runTogether([collector.run, events.run, hostRequests.run] + scans)
            }
        }
        try await runTogether([
            { try await monitor.lead() }, compactor.run, signingRequests.run, clientCertificates.run,
            revisions.run, tenants.run, blobs, timelines, deferred,
        ])
    }
}
