import APIMachinery
import Components
import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient

/// Deletes stale CertificateSigningRequests, with the time limits of Kubernetes' `csrcleaner` controller.
struct SigningRequestCleaner: Sendable {
    private static let interval = Duration.seconds(3600)
    private static let decidedLimit = Duration.seconds(3600)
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

    /// Deletes the request unless it has changed since it was listed.
    private func delete(_ request: CertificateSigningRequest) async throws {
        var options = DeleteOptions()
        options.preconditions = Preconditions(uid: request.uid, resourceVersion: request.resourceVersion)
        try await ObjectErrors(of: "corbel-signer", client: client, time: time, logger: logger)
            .isolating(request, to: "delete the expired request") { try await client.delete(request.key, options) }
    }

    /// Whether a request has expired: an hour after it was last approved, denied, failed or issued, a day after its
    /// creation if it is still pending, and at the latest when its certificate expires.
    static func isExpired(_ request: CertificateSigningRequest, at now: Timestamp) -> Bool {
        guard let created = request.creationTimestamp else { return false }
        guard request.isApproved || request.isFinished else { return now - created > pendingLimit }
        let validity = validity(of: request)
        if let validity, validity.notAfter < now { return true }
        var decisionTimes = (request.status["conditions"]?.arrayValue ?? []).map {
            $0["lastUpdateTime"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        }
        // A site issues a certificate without setting a condition, so use the start of its validity.
        decisionTimes.append(validity?.notBefore)
        return now - decisionTimes.compactMap(\.self).reduce(created, max) > decidedLimit
    }

    /// Returns the validity of the issued certificate; `nil` if it is missing or malformed.
    private static func validity(of request: CertificateSigningRequest) -> CertificateValidity? {
        request.certificate.flatMap { try? CertificateInfo(pem: PEM(bytes: $0)).validity }
    }
}
