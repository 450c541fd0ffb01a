import APIServer
import CorbelAPI
import ResourceClient

/// Keeps namespaces within their tenants, and system namespaces from being used or deleted like projects.
///
/// It runs before all other plugins of the hub, so that a refusal does not depend on what another tenant has.
struct NamespaceTenantAdmission: AdmissionPlugin {
    /// What a system namespace can contain besides accounts. A host there could be given the tenant's Secrets.
    private static let generalKinds = [Role.groupKind, RoleBinding.groupKind, Secret.groupKind, Event.groupKind]

    let kinds: Set<GroupKind>? = nil
    let client: any ResourceClient
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.old == nil else { return request.object }
        if request.definition.groupKind == Namespace.groupKind {
            try await checkNewNamespace(request)
        } else if TenantName.isSystemNamespace(request.object.namespace) {
            try checkSystemContent(request)
        }
        return request.object
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        guard object.hasKind(Namespace.groupKind), TenantName.isSystemNamespace(object.name) else { return }
        let tenant = TenantName(ofProject: object.name)
        guard try await client.find(Tenant.self, name: tenant.rawValue)?.isDeleting == false else { return }
        throw StatusError.conflict(
            Namespace.definition.groupResource, object.name,
            "it has the users of the tenant \(tenant), and is deleted only with the tenant")
    }

    private func checkNewNamespace(_ request: AdmissionRequest) async throws {
        let (name, resource) = (request.object.name, request.definition.groupResource)
        let own = TenantName(ofUser: request.user.name)
        let create = RequestAttributes(user: request.user, verb: "create", resource: resource, namespace: name)
        guard await authorizer.allows(create) else {
            let pattern = own == .default ? "NAME, without \"--\"" : own.namespace(ofProject: "NAME")
            throw StatusError.forbidden(resource, name, "the projects of the tenant \(own) are named \(pattern)")
        }
        let tenant = TenantName(ofProject: name)
        guard tenant.namespace(ofProject: TenantName.shortName(name)) == name else {
            let detail = "must be without \"default--\": the projects of the tenant default have no prefix"
            throw request.invalid([.invalid("metadata.name", .string(name), detail)])
        }
        guard tenant != .default, try await !client.exists(Tenant.key(name: tenant.rawValue)) else { return }
        let detail = "a name with \"--\" stands for TENANT--PROJECT, but there is no tenant \"\(tenant)\""
        throw request.invalid([.invalid("metadata.name", .string(name), detail)])
    }

    private func checkSystemContent(_ request: AdmissionRequest) throws {
        let kind = request.definition.groupKind
        guard !Self.generalKinds.contains(kind), !Tenant.accountKinds.contains(where: { $0.groupKind == kind }) else {
            return
        }
        let detail = "must be a project: a system namespace has only accounts, roles, bindings and Secrets"
        throw request.invalid([.invalid("metadata.namespace", .string(request.object.namespace), detail)])
    }
}
