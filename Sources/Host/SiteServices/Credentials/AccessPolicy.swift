import CorbelAPI
import PKI

/// The rules by which a site issues certificates to users of the hub.
enum AccessPolicy {
    /// The longest validity of such a certificate. A user who loses access to the hub thus loses access to the
    /// site within a day, without a revocation list.
    static let maximumValidity: Duration = .seconds(86_400)
    private static let defaultValidity: Duration = .seconds(8 * 3600)
    private static let minimumValidity: Duration = .seconds(600)

    private static let usages: Set<String> = ["client auth", "digital signature", "key encipherment"]

    /// Returns why the site refuses a request; `nil` if it accepts the request.
    ///
    /// - Parameter subject: The subject that the request claims.
    static func problem(of request: CertificateSigningRequest, for subject: CertificateSubject) -> String? {
        // The site's API server compares names by their bytes.
        guard subject.commonName.utf8.elementsEqual(request.userName.utf8) else {
            return "\(request.userName) may not request a certificate for \"\(subject.commonName)\""
        }
        // The site's own components and hosts have such names.
        if ["system:", EdgeHost.userPrefix].contains(where: { subject.commonName.hasPrefix($0) }) {
            return "\"\(subject.commonName)\" is not the name of a user"
        }
        let roles = CertificateSigningRequest.SiteRole.allCases.map(\.rawValue)
        guard subject.organizations.count == 1, roles.contains(subject.organizations[0]) else {
            return "the only organization must be \(roles.joined(separator: " or "))"
        }
        let others = request.usages.filter { !usages.contains($0) }
        return others.isEmpty ? nil : "a user's certificate cannot be used for \(others.joined(separator: ", "))"
    }

    /// Whether an existing request at the site is equivalent to our copy. Otherwise anyone who may create
    /// requests there could take the name first, and have their own approved.
    static func isSame(_ present: CertificateSigningRequest, as wanted: CertificateSigningRequest) -> Bool {
        present.request == wanted.request && present.signerName == wanted.signerName
            && present.usages == wanted.usages && present.expiration == wanted.expiration
    }

    /// Returns the copy of a request for the site's signer.
    static func copy(
        of request: CertificateSigningRequest, labelled labels: [String: String]
    ) -> CertificateSigningRequest {
        var copy = CertificateSigningRequest(name: "corbel-access-\(request.uid)")
        copy.labels = labels
        copy.signerName = CertificateSigningRequest.clientSigner
        copy.request = request.request
        copy.usages = request.usages.contains("client auth") ? request.usages : request.usages + ["client auth"]
        copy.expiration = min(max(request.expiration ?? defaultValidity, minimumValidity), maximumValidity)
        return copy
    }
}
