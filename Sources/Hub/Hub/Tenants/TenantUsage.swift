import APIServer
import CorbelAPI
import Registry
import ResourceClient
import ResourceStore

/// Counts what a tenant has by the keys in the store, so the cost does not depend on the number of its projects.
struct TenantUsage: Sendable {
    let store: any ResourceStore
    let client: any ResourceClient

    /// `nil` where only objects are counted.
    var storage: QuotaStorage?

    func count(_ limit: Tenant.Limit, of tenant: TenantName) async throws -> Int {
        if limit == .uploads { return storage?.uploadCount(of: tenant) ?? 0 }
        if limit == .storageGiB { return Int(((try await storage?.size(of: tenant) ?? 0) + (1 << 30 - 1)) >> 30) }
        var count = 0
        for definition in ResourceRegistry.hub.definitions where limit.counts(definition) {
            count += try await objectCount(definition, of: tenant)
        }
        guard limit == .projects else { return count }
        for name in [tenant.systemNamespace] + (tenant == .default ? ["kube-system"] : []) {
            if try await client.exists(Namespace.key(name: name)) { count -= 1 }
        }
        return count
    }

    func objectCount(_ definition: ResourceDefinition, of tenant: TenantName) async throws -> Int {
        var count = try await store.count(definition, startingWith: tenant.namespace(ofProject: ""))
        guard tenant == .default else { return count }
        // The namespaces of `default` have no prefix, so those of all tenants were counted.
        for other in try await client.list(Tenant.self) where other.tenantName != .default {
            count -= try await store.count(definition, startingWith: other.tenantName.namespace(ofProject: ""))
        }
        return max(0, count)
    }
}

extension Tenant.Limit {
    /// Whether the objects of a kind count towards the limit.
    func counts(_ kind: ResourceDefinition) -> Bool {
        self == .objects
            ? kind.isNamespaced && kind.kind != Event.definition.kind : definition?.groupKind == kind.groupKind
    }
}
