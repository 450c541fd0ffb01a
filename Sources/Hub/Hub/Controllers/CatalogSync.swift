import ClusterControllers
import Components
import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import Packs
import ResourceClient
import Synchronization

/// Keeps the catalogues of all PackRegistries current.
struct CatalogSync: Sendable {
    private static let checkInterval = Duration.seconds(5)
    private static let syncInterval = Duration.seconds(3600)
    private static let retryInterval = Duration.seconds(60)

    let client: any ResourceClient
    let importer: RegistryImporter
    let time: any TimeSource
    let logger: Logger

    let schedule = Schedule()

    final class Schedule: Sendable {
        /// The uptime of each registry's next sync, by its UID, its generation and the last request for a sync.
        let due = Mutex<[String: Duration]>([:])
        /// A tenant has one sync at a time, so that its slow server does not hold up other tenants.
        let busy = Mutex<Set<TenantName>>([])
    }

    /// Runs until it is cancelled.
    func run() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            try await runPeriodically(to: "sync pack registries", every: Self.checkInterval, time: time, logger: logger)
            {
                try await startSyncs(in: &group)
            }
        }
    }

    /// Starts to sync the registries that have changed or are due.
    func startSyncs(in group: inout ThrowingDiscardingTaskGroup<any Error>) async throws {
        let registries = try await client.list(PackRegistry.self)
        let (keys, now) = (Set(registries.map(Self.key)), time.uptime)
        let pending = schedule.due.withLock { due in
            due = due.filter { keys.contains($0.key) && now < $0.value }
            return registries.filter { due[Self.key(of: $0)] == nil }
        }
        for (tenant, own) in Dictionary(grouping: pending, by: { TenantName(ofProject: $0.namespace) }) {
            guard schedule.busy.withLock({ $0.insert(tenant).inserted }) else { continue }
            group.addTask {
                defer { _ = schedule.busy.withLock { $0.remove(tenant) } }
                for registry in own { try await refresh(registry) }
            }
        }
    }

    private func refresh(_ registry: PackRegistry) async throws {
        var interval = Self.retryInterval
        let errors = ObjectErrors(of: "corbel-catalog-sync", client: client, time: time, logger: logger)
        try await errors.isolating(registry, to: "record the result of a sync") {
            let synced = try await client.updateStatus(try await sync(registry), by: "corbel-catalog-sync")
            if synced.isTrue(.ready) { interval = Self.syncInterval }
        }
        schedule.due.withLock { $0[Self.key(of: registry)] = time.uptime + interval }
    }

    private static func key(of registry: PackRegistry) -> String {
        "\(registry.uid)/\(registry.generation)/\(registry.annotation(Annotation.syncRequested) ?? "")"
    }

    /// Returns the registry with its new status. After a failure, the last catalogue of the same spec stays.
    private func sync(_ registry: PackRegistry) async throws -> PackRegistry {
        var result = registry
        if registry.observedGeneration != registry.generation { result.status = [:] }
        var ready = Condition(.ready, .isTrue, reason: .ready, observedGeneration: registry.generation)
        do {
            let names = [registry.secretName].compactMap(\.self)
            let secret = try await client.find(Secret.self, namespace: registry.namespace, names: names).first
            result = try await importer.sync(result, credentials: secret)
        } catch {
            try Task.checkCancellation()
            let message = (error as? StatusError)?.message ?? "\(error)"
            (ready.status, ready.reason, ready.message) = (.isFalse, .notReady, String(message.prefix(1000)))
        }
        result.observedGeneration = registry.generation
        result.set(ready, now: time.now)
        return result
    }
}
