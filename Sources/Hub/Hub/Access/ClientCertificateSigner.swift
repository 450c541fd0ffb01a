import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient

/// Issues certificates for the hub's own API to approved requests (the signer
/// `kubernetes.io/kube-apiserver-client`). Programs that run for longer than a token is valid use them.
struct ClientCertificateSigner: Sendable {
    private static let manager = "client-certificate-signer"

    let authority: CertificateAuthority
    let client: any ResourceClient
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        let reflector = Reflector(client: client, time: time, logger: logger)
        try await reflector.follow(CertificateSigningRequest.groupKind) { objects in
            for object in objects { try await answer(CertificateSigningRequest(object)) }
        } change: { object, isGone in
            if !isGone { try await answer(CertificateSigningRequest(object)) }
        }
    }

    private func answer(_ request: CertificateSigningRequest) async throws {
        guard request.signerName == CertificateSigningRequest.clientSigner, !request.isFinished, !request.isDeleting
        else { return }
        var answered = request
        do {
            guard let certificate = try certificate(for: request) else { return }
            answered.certificate = certificate.bytes
        } catch {
            let reason = "SignerValidationFailure"
            answered.set(
                Condition(CertificateSigningRequest.failed, .isTrue, reason: reason, message: error.message),
                now: time.now)
        }
        do {
            _ = try await client.updateStatus(answered, by: Self.manager)
        } catch let error as StatusError where [.conflict, .notFound].contains(error.reason) {
            // Another client was faster, and its change is followed too.
            logger.debug("cannot answer the signing request \(request.name) yet: \(error.message)")
        } catch let error as StatusError where [.requestEntityTooLarge, .invalid].contains(error.reason) {
            // The object has no room for an answer, and never will: the other requests must not wait for it.
            logger.warning("cannot answer the signing request \(request.name): \(error.message)")
        }
    }

    /// - Returns: `nil` until the request is approved.
    /// - Throws: A `StatusError`, even before the approval, if no user may have such a certificate.
    private func certificate(for request: CertificateSigningRequest) throws(StatusError) -> PEM? {
        let asked = try SigningRequest(pem: PEM(bytes: request.request))
        let subject = asked.claimedSubject
        let validity = try ClientCertificatePolicy.validity(of: request, for: subject)
        guard request.isApproved else { return nil }
        let profile = CertificateProfile.client(subject.commonName, organizations: subject.organizations)
        let certificate = try authority.sign(asked, as: profile, now: time.now, validity: validity, random: random)
        logger.notice(
            "issued a certificate to \(request.userName) for \(subject.commonName), groups \(subject.organizations)")
        return certificate
    }
}

/// Decides which client certificates the hub signs once they are approved.
enum ClientCertificatePolicy {
    /// The maximum validity: that of the administrator's own certificate, and the default of Kubernetes' signer.
    static let longest = Duration.seconds(365 * 86_400)

    private static let usages: Set<String> = ["client auth", "digital signature", "key encipherment"]

    /// Returns how long the certificate is to be valid. Only the common name and the organizations of the request
    /// count, which `kubectl describe csr` shows to the approver.
    ///
    /// - Throws: `invalid` if no user may have the certificate.
    static func validity(
        of request: CertificateSigningRequest, for subject: CertificateSubject
    ) throws(StatusError) -> Duration {
        if let problem = ReservedNames.problem(user: subject.commonName, groups: subject.organizations) {
            throw StatusError(.invalid, "spec.request: \(problem)")
        }
        guard request.usages.contains("client auth"), usages.isSuperset(of: request.usages) else {
            let others = "\"digital signature\" and \"key encipherment\""
            throw StatusError(.invalid, "spec.usages: must contain \"client auth\", and besides it at most \(others)")
        }
        return min(request.expiration ?? longest, longest)
    }
}
