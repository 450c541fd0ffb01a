import APIMachinery
import APIServer
import CorbelAPI
import HostRegistration

/// Gives every user the few cluster-scoped objects that work in a project needs. RoleBindings cannot grant these.
///
///     CertificateSigningRequest   create (see `SiteAccessAdmission`), and read one's own
///     ClusterRole                 read `view`, `edit`, `admin` and `tenant-admin`
///     Tenant                      get one's own
///     Namespace                   create, with that permission in the tenant (see `NamespaceTenantAdmission`)
struct MemberAuthorizer: Authorizer {
    private static let readVerbs: Set<String> = ["get", "list", "watch"]

    /// The authorizer of roles.
    let roles: any Authorizer

    private func isMember(_ user: UserInfo) -> Bool {
        user.groups.contains(UserInfo.authenticatedGroup) && !user.groups.contains(HostIdentity.group)
    }

    func allows(_ attributes: RequestAttributes) async -> Bool {
        guard isMember(attributes.user), attributes.subresource.isEmpty, attributes.namespace.isEmpty else {
            return false
        }
        let (verb, tenant) = (attributes.verb, TenantName(ofUser: attributes.user.name))
        switch attributes.resource {
        case CertificateSigningRequest.definition.groupResource:
            return verb == "create" || Self.readVerbs.contains(verb)
        case ClusterRole.definition.groupResource: return Self.readVerbs.contains(verb)
        case Tenant.definition.groupResource: return verb == "get" && attributes.name == tenant.rawValue
        case Namespace.definition.groupResource where verb == "create":
            // The name is in the body, which is not read before the request is authorized.
            var inTenant = attributes
            inTenant.namespace = tenant.systemNamespace
            return await roles.allows(inTenant)
        default: return false
        }
    }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool {
        guard isMember(user) else { return false }
        switch object.groupKind {
        case CertificateSigningRequest.groupKind:
            return CertificateSigningRequest(object).userName.utf8.elementsEqual(user.name.utf8)
        case ClusterRole.groupKind: return DefaultRoles.userRoles.contains(object.name)
        case Tenant.groupKind: return object.name == TenantName(ofUser: user.name).rawValue
        default: return false
        }
    }

    func decide(_ attributes: PathAttributes) async -> AuthorizationDecision { .denied }

    func rules(of user: UserInfo, in namespace: String) -> RuleList { RuleList([]) }
}
