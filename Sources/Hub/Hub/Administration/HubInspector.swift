import Administration
import Components
import CorbelAPI
import Effects
import HubRegistry
import HubStorage
import Planning
import Registry
import ResourceClient

/// Reports the health of a hub and the space that it uses.
struct HubInspector: Sendable {
    let configuration: HubConfiguration
    let directory: DataDirectory
    let health: HealthHandler
    let registry: Registry
    let client: any ResourceClient
    let runtime: ComponentRuntime
    let startTime: Timestamp
    /// The bytes of each project in a large registry, with the uptime of their measurement.
    let recentSizes = SharedCache<String, (bytes: [String: Int64], uptime: Duration)>(limit: 1 << 20)

    func status() async throws -> HubStatus {
        var status = HubStatus()
        status.version = configuration.version
        status.startTime = startTime
        status.store = configuration.etcd?.address.text ?? "SQLite"
        status.isStoreShared = configuration.sharesStore
        status.checks = await health.readinessChecks().map { check in
            ReadinessCheck(with: {
                $0.name = check.name
                $0.problem = check.problem
            })
        }
        if !configuration.runsControllers {
            status.warnings["controllers"] = "this hub has --no-controllers: it changes no cluster and has no console"
        }
        for failure in runtime.failures { status.warnings["component \(failure.name)"] = failure.message }
        // Counting needs the store, whose failure the status has to report.
        guard status.isReady else { return status }
        if let url = configuration.hostURL {
            let behind = try await client.list(EdgeHost.self)
                .filter { $0.publicKeyDigest != nil && !$0.isRevoked && $0.inventory.hubURL != url }
                .map { "\($0.namespace)/\($0.name)" }
            if !behind.isEmpty {
                status.warnings["host URL"] = "keep the hub's earlier names: \(url) is not used by \(behind.abridged)"
            }
        }
        let tenants = try await client.list(Tenant.self)
        var counts = ["tenants": tenants.count]
        for limit in Tenant.Limit.allCases where limit.definition != nil {
            counts[limit.rawValue] = tenants.reduce(0) { $0 + $1[usage: limit] }
        }
        status.counts = counts
        return status
    }

    func storage() async throws -> StorageUsage {
        var usage = StorageUsage()
        let sizes = try await registrySizes().map { (TenantName(ofProject: $0.key).rawValue, $0.value) }
        usage.registry = Dictionary(sizes, uniquingKeysWith: +)
        usage.isRegistryInBucket = configuration.bucket != nil
        if !configuration.sharesStore { usage.store = try await size(of: BackupManifest.store, in: directory.path) }
        usage.auditLog = try await size(of: "audit-", in: directory.auditPath)
        usage.diskFree = try await directory.files.freeBytes(at: directory.path)
        usage.diskSize = try await directory.files.totalBytes(at: directory.path)
        return usage
    }

    /// A measurement that takes long, because a fleet has a hundred thousand blobs, serves for a minute.
    private func registrySizes() async throws -> [String: Int64] {
        let start = directory.time.uptime
        if let known = recentSizes["registry"], start - known.uptime < .seconds(60) { return known.bytes }
        let bytes = try await registry.sizes()
        if directory.time.uptime - start > .milliseconds(200) {
            recentSizes.insert((bytes, start), bytes: 0, for: "registry")
        }
        return bytes
    }

    /// Returns the bytes of the files whose names start with `prefix`.
    private func size(of prefix: String, in path: String) async throws -> Int64 {
        try await directory.files.list(path).filter { $0.name.hasPrefix(prefix) }.reduce(0) { $0 + Int64($1.size) }
    }
}
