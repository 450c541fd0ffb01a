import APIServer
import CorbelAPI
import PKI

/// Restricts who may request certificates from a site, since the site signs every request that it finds here.
///
/// A requester needs the verb of the role (`admin` or `view`) on `edgeclusters/kubeconfig`, for the cluster in the
/// labels of the request. These labels cannot change afterwards.
struct SiteAccessAdmission: AdmissionPlugin {
    private typealias Kind = CertificateSigningRequest

    private static let labels = [WellKnown.clusterNamespace, WellKnown.clusterName]

    let kinds: Set<GroupKind>? = [CertificateSigningRequest.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let asked = Kind(request.object)
        guard asked.signerName == Kind.siteSigner else { return request.object }
        let problems = Self.labels.compactMap { label -> FieldError? in
            let field = "metadata.labels[\(label)]"
            guard let value = asked.labels[label], !value.isEmpty else {
                return .required(field, "must name the cluster whose site signs the certificate")
            }
            guard let old = request.old, old.labels[label] != value else { return nil }
            return .invalid(field, .string(value), "cannot be changed; create another request for another site")
        }
        guard problems.isEmpty else { throw StatusError.invalid(Kind.groupKind, asked.name, problems) }
        if request.old == nil { try await requireRight(to: Self.role(in: asked), asked, request.user) }
        return request.object
    }

    private func requireRight(to role: Kind.SiteRole, _ asked: Kind, _ user: UserInfo) async throws {
        let wish = RequestAttributes(
            user: user, verb: role.verb, resource: EdgeCluster.definition.groupResource, subresource: "kubeconfig",
            namespace: asked.labels[WellKnown.clusterNamespace] ?? "", name: asked.labels[WellKnown.clusterName] ?? "")
        guard await authorizer.allows(wish) else { throw wish.refusal }
    }

    /// Returns the role that the certificate would grant.
    private static func role(in asked: Kind) throws -> Kind.SiteRole {
        let groups = try SigningRequest(pem: PEM(bytes: asked.request)).claimedSubject.organizations
        if groups.count == 1, let role = Kind.SiteRole(rawValue: groups[0]) { return role }
        let roles = Kind.SiteRole.allCases.map(\.rawValue).joined(separator: " or ")
        let detail = "must be for one organization, \(roles)"
        throw StatusError.invalid(
            Kind.groupKind, asked.name, [.invalid("spec.request", JSONValue(groups), detail)])
    }
}
