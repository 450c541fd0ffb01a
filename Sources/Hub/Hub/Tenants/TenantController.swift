import Components
import CorbelAPI
import Effects
import Logging
import ResourceClient

/// Creates the namespaces of a new tenant, keeps its usage current, and deletes its namespaces with it.
struct TenantController: Sendable {
    /// Keeps a Tenant until its namespaces are gone, so that a new one of the same name cannot inherit its users.
    static let finalizer = "corbel.dev/tenant"

    private static let manager = "tenant-controller"
    private static let interval = Duration.seconds(10)

    let client: any ResourceClient
    let usage: TenantUsage
    let time: any TimeSource
    let logger: Logger

    private var reflector: Reflector { Reflector(client: client, time: time, logger: logger) }

    /// Runs until it is cancelled.
    func run() async throws { try await runTogether([reconcilePeriodically, followTenants, followNamespaces]) }

    private func reconcilePeriodically() async throws {
        var passes = 0
        try await runPeriodically(to: "reconcile tenants", every: Self.interval, time: time, logger: logger) {
            defer { passes += 1 }
            for tenant in try await client.list(Tenant.self) {
                try await attempt(tenant, measuresAll: passes.isMultiple(of: 30))
            }
        }
    }

    /// Reacts at once to what a user waits for: a new tenant, or a deletion.
    private func followTenants() async throws {
        try await reflector.listAndWatch(Tenant.groupKind) { objects in
            for object in objects { try await attempt(Tenant(object)) }
        } change: { object, isDeleted in
            if !isDeleted, object.isDeleting || !object.isTrue(.ready) { try await attempt(Tenant(object)) }
        }
    }

    private func followNamespaces() async throws {
        try await reflector.listAndWatch(Namespace.groupKind) { _ in
        } change: { object, isDeleted in
            let name = TenantName(ofProject: object.name).rawValue
            guard isDeleted, let tenant = try await client.find(Tenant.self, name: name), tenant.isDeleting else {
                return
            }
            try await attempt(tenant)
        }
    }

    /// Reconciles a tenant. A failure does not hold up the others, and the next pass tries again.
    ///
    /// - Parameter measuresAll: Whether to measure storage and unlimited objects too, which takes long.
    private func attempt(_ tenant: Tenant, measuresAll: Bool = false) async throws {
        do {
            if tenant.isDeleting { try await remove(tenant) } else { try await maintain(tenant, measuresAll) }
        } catch let error as StatusError {
            // These are the errors of two attempts at the same time.
            let level: Logger.Level = [.conflict, .notFound].contains(error.reason) ? .debug : .warning
            logger.log(
                level: level, "cannot reconcile a tenant; retrying",
                metadata: ["tenant": "\(tenant.name)", "error": "\(error.message)"])
        }
    }

    private func maintain(_ tenant: Tenant, _ measuresAll: Bool) async throws {
        let name = tenant.tenantName
        var updated = tenant
        // Only once, because the tenant may delete its first project.
        if !tenant.isTrue(.ready) {
            try await client.ensure(Namespace(name: name.systemNamespace), by: Self.manager)
            if tenant[limit: .projects] != 0 {
                let project = Namespace(name: name.namespace(ofProject: Tenant.firstProject))
                try await client.ensure(project, by: Self.manager)
            }
            updated.set(Condition(.ready, .isTrue, reason: .ready), now: time.now)
        }
        for limit in Tenant.Limit.allCases {
            let isDeferred = limit == .storageGiB || limit == .objects && tenant[limit: limit] == nil
            guard measuresAll || !isDeferred else { continue }
            updated[usage: limit] = try await usage.count(limit, of: name)
        }
        if updated != tenant { _ = try await client.updateStatus(updated, by: Self.manager) }
    }

    private func remove(_ tenant: Tenant) async throws {
        let namespaces = try await client.list(Namespace.self).filter {
            TenantName(ofProject: $0.name) == tenant.tenantName
        }
        for namespace in namespaces where !namespace.isDeleting { try await client.delete(namespace.key) }
        guard namespaces.isEmpty, tenant.finalizers.contains(Self.finalizer) else { return }
        var released = tenant
        released.finalizers = tenant.finalizers.filter { $0 != Self.finalizer }
        _ = try await client.update(released, by: Self.manager)
    }
}
