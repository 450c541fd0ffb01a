import APIMachinery
import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient

/// Deletes certificate requests that were not answered, or whose answer is old, as Kubernetes' controller
/// `csrcleaner` does and with its time limits.
struct SigningRequestCleaner: Sendable {
    private static let interval = Duration.seconds(3600)
    private static let answeredLimit = Duration.seconds(3600)
    private static let pendingLimit = Duration.seconds(86_400)

    let client: any ResourceClient
    let time: any TimeSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        try await runPeriodically(
            to: "delete old signing requests", every: Self.interval, time: time, logger: logger
        ) {
            for request in try await client.list(CertificateSigningRequest.self)
            where Self.isExpired(request, at: time.now) {
                try await delete(request)
            }
        }
    }

    /// Deletes the request in the version that was checked: one that has been answered since then keeps its hour.
    private func delete(_ request: CertificateSigningRequest) async throws {
        var options = DeleteOptions()
        options.preconditions = Preconditions(uid: request.uid, resourceVersion: request.resourceVersion)
        do {
            try await client.delete(request.key, options)
        } catch let error as StatusError {
            logger.warning("cannot delete the signing request \(request.name) yet: \(error.message)")
        }
    }

    /// Whether a request has expired: an hour after its last answer, or a day after its creation if there is none,
    /// and at the latest when its certificate expires.
    static func isExpired(_ request: CertificateSigningRequest, at now: Timestamp) -> Bool {
        guard let created = request.creationTimestamp else { return false }
        guard request.isApproved || request.isFinished else { return now - created > pendingLimit }
        let validity = validity(of: request)
        if let validity, validity.notAfter < now { return true }
        var answers = (request.status["conditions"]?.arrayValue ?? []).map {
            $0["lastUpdateTime"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        }
        // Sites answer without a condition, so the certificate tells when.
        answers.append(validity?.notBefore)
        return now - answers.compactMap(\.self).reduce(created, max) > answeredLimit
    }

    /// Returns the validity of the certificate; `nil` if there is none that can be read.
    private static func validity(of request: CertificateSigningRequest) -> CertificateValidity? {
        request.certificate.flatMap { try? CertificateInfo(pem: PEM(bytes: $0)).validity }
    }
}
