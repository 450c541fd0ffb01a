import ClusterControllers
import CorbelAPI
import Effects
import Logging
import Packs
import ResourceClient

/// Keeps the catalogues of all PackRegistries current.
struct CatalogSync: Sendable {
    private static let checkInterval = Duration.seconds(5)
    private static let syncInterval = Duration.seconds(3600)
    private static let retryInterval = Duration.seconds(60)

    let client: any ResourceClient
    let importer: RegistryImporter
    let time: any TimeSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        var due: [String: Duration] = [:]
        try await runPeriodically(to: "sync pack registries", every: Self.checkInterval, time: time, logger: logger) {
            try await pass(&due)
        }
    }

    /// Syncs the registries that have changed or are due.
    ///
    /// - Parameter due: The uptime of each registry's next sync, by its UID and the last request for a sync.
    func pass(_ due: inout [String: Duration]) async throws {
        let registries = try await client.list(PackRegistry.self)
        due = due.filter { entry in registries.contains { Self.key(of: $0) == entry.key } }
        for registry in registries {
            let isCurrent = registry.observedGeneration == registry.generation
            if isCurrent, let next = due[Self.key(of: registry)], time.uptime < next { continue }
            let synced = try await client.updateStatus(try await sync(registry), by: "corbel-catalog-sync")
            let interval = synced.isTrue(.ready) ? Self.syncInterval : Self.retryInterval
            due[Self.key(of: registry)] = time.uptime + interval
        }
    }

    private static func key(of registry: PackRegistry) -> String {
        "\(registry.uid)/\(registry.annotation(Annotation.syncRequested) ?? "")"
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
        } catch let error as StatusError {
            (ready.status, ready.reason, ready.message) = (.isFalse, .notReady, String(error.message.prefix(1000)))
        }
        result.observedGeneration = registry.generation
        result.set(ready, now: time.now)
        return result
    }
}
