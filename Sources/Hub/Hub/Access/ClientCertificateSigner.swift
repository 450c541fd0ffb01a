import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient

/// The signer `kubernetes.io/kube-apiserver-client`: issues client certificates for the hub's API to approved
/// CertificateSigningRequests. They suit programs that run for longer than a token is valid.
struct ClientCertificateSigner: Sendable {
    private static let manager = "client-certificate-signer"

    let ca: CertificateAuthority
    let client: any ResourceClient
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        let reflector = Reflector(client: client, time: time, logger: logger)
        try await reflector.listAndWatch(CertificateSigningRequest.groupKind) { objects in
            for object in objects { try await process(CertificateSigningRequest(object)) }
        } change: { object, isDeleted in
            if !isDeleted { try await process(CertificateSigningRequest(object)) }
        }
    }

    private func process(_ request: CertificateSigningRequest) async throws {
        guard request.signerName == CertificateSigningRequest.clientSigner, !request.isFinished, !request.isDeleting
        else { return }
        var updated = request
        do {
            guard let certificate = try certificate(for: request) else { return }
            updated.certificate = certificate.bytes
        } catch {
            let reason = ConditionReason.signerValidationFailure
            updated.set(
                Condition(.failed, .isTrue, reason: reason, message: error.message),
                now: time.now)
        }
        do {
            _ = try await client.updateStatus(updated, by: Self.manager)
        } catch let error as StatusError where [.conflict, .notFound].contains(error.reason) {
            // The watch delivers the concurrent change, which triggers another attempt.
            logger.debug(
                "a signing request has changed; retrying",
                metadata: ["request": "\(request.name)", "error": "\(error)"])
        } catch let error as StatusError where [.requestEntityTooLarge, .invalid].contains(error.reason) {
            // Retrying cannot succeed, and would block the other requests.
            await ObjectErrors(of: Self.manager, client: client, time: time, logger: logger)
                .report(error, about: request, failedTo: "record the decision")
        }
    }

    /// - Returns: `nil` until the request is approved.
    /// - Throws: If the request violates ``ClientCertificatePolicy``, even before it is approved.
    private func certificate(for request: CertificateSigningRequest) throws(StatusError) -> PEM? {
        let signingRequest = try SigningRequest(pem: PEM(bytes: request.request))
        let subject = signingRequest.claimedSubject
        let validity = try ClientCertificatePolicy.validity(of: request, for: subject)
        guard request.isApproved else { return nil }
        let profile = CertificateProfile.client(subject.commonName, organizations: subject.organizations)
        let certificate = try ca.sign(signingRequest, as: profile, now: time.now, validity: validity, random: random)
        logger.notice(
            "issued a client certificate",
            metadata: [
                "requester": "\(request.userName)", "user": "\(subject.commonName)",
                "groups": .array(subject.organizations.map { .string($0) }),
            ])
        return certificate
    }
}
