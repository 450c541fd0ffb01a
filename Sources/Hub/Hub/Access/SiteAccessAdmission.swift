import APIServer
import CorbelAPI
import PKI

/// Authorizes CertificateSigningRequests for a site's signer. The site signs every such request that it finds at the
/// hub.
///
/// A requester needs the verb of the role (`admin` or `view`) on `edgeclusters/kubeconfig`, for the cluster in the
/// labels of the request. These labels cannot change afterwards.
///
/// Users who have no role for CertificateSigningRequests can create only such requests, and do not choose their names.
struct SiteAccessAdmission: AdmissionPlugin {
    private typealias Kind = CertificateSigningRequest

    private static let labels = [WellKnown.clusterNamespace, WellKnown.clusterName]

    let kinds: Set<GroupKind>? = [CertificateSigningRequest.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let csr = request.old == nil ? try await confined(Kind(request.object), request.user) : Kind(request.object)
        guard csr.signerName == Kind.siteSigner else { return request.object }
        let problems = Self.labels.compactMap { label -> FieldError? in
            let field = "metadata.labels[\(label)]"
            guard let value = csr.labels[label], !value.isEmpty else {
                return .required(field, "must name the cluster whose site signs the certificate")
            }
            guard let old = request.old, old.labels[label] != value else { return nil }
            return .invalid(field, .string(value), "cannot be changed; create another request for another site")
        }
        guard problems.isEmpty else { throw StatusError.invalid(Kind.groupKind, csr.name, problems) }
        if request.old == nil { try await authorize(Self.role(in: csr), csr, request.user) }
        return Unstructured(csr)
    }

    /// Returns the request as a user may create it.
    private func confined(_ csr: Kind, _ user: UserInfo) async throws -> Kind {
        let create = RequestAttributes(user: user, verb: "create", resource: Kind.definition.groupResource)
        if await authorizer.decide(create).showsEverything { return csr }
        guard csr.signerName == Kind.siteSigner, let prefix = csr.json["metadata", "generateName"]?.stringValue else {
            throw StatusError.forbidden(
                create.resource, csr.name,
                "without a ClusterRoleBinding, a request needs the signer \(Kind.siteSigner) and metadata.generateName")
        }
        // All tenants share these names, so a conflict would reveal the request of another.
        var named = csr
        named.name = prefix + csr.uid
        return named
    }

    private func authorize(_ role: Kind.SiteRole, _ csr: Kind, _ user: UserInfo) async throws {
        let attributes = RequestAttributes(
            user: user, verb: role.verb, resource: EdgeCluster.definition.groupResource, subresource: "kubeconfig",
            namespace: csr.labels[WellKnown.clusterNamespace] ?? "", name: csr.labels[WellKnown.clusterName] ?? "")
        guard await authorizer.allows(attributes) else { throw attributes.forbiddenError }
    }

    /// Returns the role that the certificate would grant.
    private static func role(in csr: Kind) throws -> Kind.SiteRole {
        let groups = try SigningRequest(pem: PEM(bytes: csr.request)).claimedSubject.organizations
        if groups.count == 1, let role = Kind.SiteRole(rawValue: groups[0]) { return role }
        let roles = Kind.SiteRole.allCases.map(\.rawValue).joined(separator: " or ")
        let detail = "must have exactly one organization: \(roles)"
        throw StatusError.invalid(
            Kind.groupKind, csr.name, [.invalid("spec.request", JSONValue(groups), detail)])
    }
}
