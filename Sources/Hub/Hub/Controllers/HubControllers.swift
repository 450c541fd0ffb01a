import APIMachinery
import APIServer
import Alerts
import ClusterControllers
import Components
import ContentStore
import ControlLoop
import ControllerRuntime
import CorbelAPI
import EdgeClusterController
import Effects
import EffectsLinux
import FleetRollouts
import Forecasts
import HubRegistry
import HubSync
import Logging
import Notifications
import PKI
import Planning
import Registry
import ResourceClient
import Revisions
import Snapshots
import YAML

/// Runs the hub's reconcilers and ``ForecastService`` under leader election. The reconcilers turn specs into revisions,
/// and manage each cluster until its pivot.
struct HubControllers: Sendable {
    private static let lease = Lease.key(namespace: "kube-system", name: "corbel-controllers")

    let client: any ResourceClient
    /// `nil` disables forecasts.
    let rehearser: (any UpdateRehearser)?
    let registry: Registry
    let patches: UpdatePatches
    let resolver: HubResolver
    let resolutions: ResolutionRecords
    let catalogs: CatalogSync
    let notifier: Notifier
    /// Creates and deletes virtual machines until it is cancelled.
    let provision: @Sendable () async throws -> Void
    /// Runs under the lease if several hubs share a store; `nil` if ``HubServer`` runs it without one.
    let housekeeping: Housekeeping?
    let runtime: ComponentRuntime
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger

    /// Runs until `shutdown` is sent. Then releases the lease, so that another hub can lead at once.
    func run(until shutdown: Signal) async throws {
        let election = LeaderElector(
            LeaderElection.Configuration(identity: "hub-\(random.uuid())", lease: Self.lease), client: client,
            time: time,
            random: random, logger: logger)
        try await election.run(until: shutdown) { transitions in
            let forecasts = rehearser.map {
                ForecastService(
                    client: client, rehearser: $0,
                    images: { target, current in
                        var catalog = ImageCatalog(registry: registry)
                        return try await catalog.status(of: target, after: current)
                    },
                    embedded: resolver.layers.embedded, checkContent: resolver.check(_:of:),
                    workloads: resolver.workloads(at:), time: time, logger: logger)
            }
            let outdated = OutdatedForecasts(client: client, checker: resolver.checker, time: time, logger: logger)
            let queries = HaltQueryService(client: client, sender: notifier.sender, time: time, logger: logger)
            let services: [Service?] = [
                Service("reconcilers") { try await reconcile(in: LeadershipTerm(transitions: transitions)) },
                Service("catalogues", catalogs.run), housekeeping.map { Service("housekeeping", $0.run) },
                forecasts.map { service in Service("forecasts") { try await service.run(onUpdate: outdated.observe) } },
                Service("outdated forecasts", outdated.run),
                Service("notifications", notifier.run), Service("halt queries", queries.run),
                Service("provisioning", provision), Service("patches", patches.run),
                Service("sharing", SharingSync(client: client, registry: registry, time: time, logger: logger).run),
            ]
            try await withTaskExecutorPreference(WorkLane.controllers) {
                try await runtime.run(services.compactMap { $0 })
            }
        }
    }

    private func reconcile(in term: LeadershipTerm) async throws {
        let background = BackgroundResolver(resolver, records: resolutions, time: time)
        let runner = ControllerRunner(
            client: client, reconcilers: reconcilers(term, background),
            time: time, random: random, name: "corbel", logger: logger, wakes: background.wakes,
            keepsManagedFields: false)
        try await runTogether([runner.run, background.run])
    }

    private func reconcilers(_ term: LeadershipTerm, _ resolver: BackgroundResolver) -> [any Reconciler] {
        let gate = ApprovalGate(requiresForecasts: rehearser != nil)
        return Reconcilers.hub(resolver: resolver, gate: gate, readYAML: Self.readYAML)
            + Reconcilers.bootstrap(term: term) + ProfileProtectionReconciler.all + SpecHistoryReconciler.all
            + [
                HostSystemReconciler(), HostSiteReconciler(fingerprintKey: resolver.fingerprintKey(of:)),
                SnapshotReconciler(generateKey: Self.snapshotKey, sealOrigin: sealOrigin),
                AgentHealthReconciler(), AlertReconciler(), ProjectAlertReconciler(),
            ]
    }

    private func sealOrigin(of cluster: EdgeCluster, stored: Secret?, for recipient: String) -> String? {
        var origin = ClusterOrigin(of: cluster) { _ in stored }
        origin.record(fingerprintKey: resolver.fingerprintKey(of: cluster.namespace), [Unstructured(cluster)])
        return AgeRecipient(recipient).flatMap { try? SavedCluster.seal(origin: origin.secret, for: $0) }
    }

    private static func snapshotKey() -> (identity: String, recipient: String) {
        let identity = AgeIdentity()
        return (identity.secretText, identity.recipient.description)
    }

    static func readYAML(_ text: String) throws(YAMLSyntaxError) -> JSONValue {
        do {
            return try JSONValue(yaml: text)
        } catch {
            throw YAMLSyntaxError(line: error.line, column: error.column)
        }
    }
}
