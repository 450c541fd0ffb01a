import APIServer
import CorbelAPI

/// Validates the name of a tenant, and rejects its deletion while it has machines or snapshots.
struct TenantAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [Tenant.groupKind]
    let usage: TenantUsage

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        var tenant = request.object
        if let problem = TenantName(tenant.name).problem { throw request.invalid([problem]) }
        if !tenant.isDeleting, !tenant.finalizers.contains(TenantController.finalizer) {
            tenant.finalizers.append(TenantController.finalizer)
        }
        return tenant
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        let (tenant, resource) = (TenantName(object.name), Tenant.definition.groupResource)
        guard tenant != .default else {
            throw StatusError.forbidden(resource, object.name, "this tenant may not be deleted")
        }
        let clusters = try await usage.count(.clusters, of: tenant)
        let hosts = try await usage.count(.hosts, of: tenant)
        guard clusters + hosts == 0 else {
            throw StatusError.conflict(
                resource, object.name,
                "it still has clusters (\(clusters)) or hosts (\(hosts)); delete its clusters, and then its hosts"
                    + ", which loses their data")
        }
        let snapshots = try await usage.objectCount(EtcdSnapshot.definition, of: tenant)
        guard snapshots == 0 else {
            throw StatusError.conflict(
                resource, object.name,
                "it still has snapshots of deleted clusters (\(snapshots)); delete them first"
                    + ", after which these clusters cannot be restored")
        }
    }
}
