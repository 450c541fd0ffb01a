import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore

/// Counts what a tenant has by the keys in the store, so the cost does not depend on the number of its projects.
struct TenantUsage: Sendable {
    let store: any ResourceStore
    let client: any ResourceClient

    func count(_ limit: Tenant.Limit, of tenant: TenantName) async throws -> Int {
        var count = try await objectCount(limit.definition, of: tenant)
        guard limit == .projects else { return count }
        for name in [tenant.systemNamespace] + (tenant == .default ? ["kube-system"] : []) {
            if try await client.exists(Namespace.key(name: name)) { count -= 1 }
        }
        return count
    }

    private func objectCount(_ definition: ResourceDefinition, of tenant: TenantName) async throws -> Int {
        var count = try await store.count(definition, startingWith: tenant.namespace(ofProject: ""))
        guard tenant == .default else { return count }
        // The namespaces of `default` have no prefix, so those of all tenants were counted.
        for other in try await client.list(Tenant.self) where other.tenantName != .default {
            count -= try await store.count(definition, startingWith: other.tenantName.namespace(ofProject: ""))
        }
        return max(0, count)
    }
}
