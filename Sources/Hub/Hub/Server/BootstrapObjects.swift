import CorbelAPI
import ResourceClient

/// The objects that exist from the start: the tenant `default` with its namespaces, and the hub's own `kube-system`.
struct BootstrapObjects: Sendable {
    private static let manager = "corbel"

    let client: any ResourceClient

    func create() async throws {
        for name in ["default", "kube-system", TenantName.default.systemNamespace] {
            try await client.ensure(Namespace(name: name), by: Self.manager)
        }
        try await client.ensure(Tenant(name: TenantName.default.rawValue), by: Self.manager)
    }
}

extension ResourceClient {
    /// Creates an object unless one of its name exists.
    func ensure(_ object: some TypedResource, by manager: String) async throws {
        do {
            _ = try await create(object, by: manager)
        } catch let error as StatusError where error.reason == .alreadyExists {
            return
        }
    }
}
