import CorbelAPI
import Identity
import PKI

/// Decides which client certificates the hub signs once they are approved.
enum ClientCertificatePolicy {
    /// The maximum validity: that of the administrator's own certificate, and the default of Kubernetes' signer.
    static let maximumValidity = Duration.seconds(365 * 86_400)

    private static let usages: Set<String> = ["client auth", "digital signature", "key encipherment"]

    /// Returns the validity of the certificate to issue. Only the subject's common name and organizations are checked
    /// and signed; `kubectl describe csr` shows both to the approver.
    ///
    /// - Throws: `invalid` for a reserved name, or for usages other than those of a client.
    static func validity(
        of request: CertificateSigningRequest, for subject: CertificateSubject
    ) throws(StatusError) -> Duration {
        if let problem = ReservedNames.problem(user: subject.commonName, groups: subject.organizations) {
            throw StatusError(.invalid, "spec.request: \(problem)")
        }
        guard request.usages.contains("client auth"), usages.isSuperset(of: request.usages) else {
            let others = "\"digital signature\" and \"key encipherment\""
            throw StatusError(.invalid, "spec.usages: must contain \"client auth\", and may only add \(others)")
        }
        return min(request.expiration ?? maximumValidity, maximumValidity)
    }
}
