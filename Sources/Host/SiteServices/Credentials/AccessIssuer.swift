import APIMachinery
import Components
import CorbelAPI
import Effects
import HubConnection
import Logging
import PKI
import ResourceClient

/// Issues certificates of the site to users of the hub: forwards their requests to the site's own signer, and the
/// certificates back.
///
///     hub                        site
///     request of corbel.dev/site ─▶ request of kubernetes.io/kube-apiserver-client, approved here
///     status.certificate         ◀─ status.certificate; then the copy is deleted
///
/// Neither side has the private key, which stays with the client. The site decides which requests it accepts
/// (``AccessPolicy``).
struct AccessIssuer: Sendable {
    private static let manager = "access-issuer"
    /// The label on the site's copies with the UID of the request at the hub.
    private static let originLabel = "corbel.dev/access-request"
    /// How often a pass checks whether the site's signer has signed; ``interval`` is the time between two checks.
    private static let polls = 12
    private static let interval: Duration = .milliseconds(250)

    let namespace: String
    let site: any ResourceClient
    let hub: any ResourceClient
    let time: any TimeSource
    let logger: Logger

    /// Processes the requests that are open at the hub.
    func pass() async throws {
        var open: Set<String> = []
        for cluster in try await site.list(EdgeCluster.self, namespace: namespace) {
            for request in try await requests(for: cluster) where try await !process(request, of: cluster) {
                open.insert(request.uid)
            }
        }
        try await deleteCopies(except: open)
    }

    /// Returns the requests at the hub that this cluster's site has yet to sign or deny.
    private func requests(for cluster: EdgeCluster) async throws -> [CertificateSigningRequest] {
        var options = ListOptions()
        options.labelSelector =
            "\(WellKnown.clusterName)=\(cluster.name),\(WellKnown.clusterNamespace)=\(cluster.namespace)"
        return try await hub.list(CertificateSigningRequest.groupKind, options).items
            .map { CertificateSigningRequest($0) }
            .filter { $0.isForSite(ofCluster: cluster.name, in: cluster.namespace) && !$0.isFinished && !$0.isDeleting }
    }

    /// Has the request signed, or denies it. Returns whether it is finished.
    private func process(_ request: CertificateSigningRequest, of cluster: EdgeCluster) async throws -> Bool {
        let signingRequest: SigningRequest
        do {
            signingRequest = try SigningRequest(pem: PEM(bytes: request.request))
        } catch {
            return try await deny(request, "spec.request: \(error.message)")
        }
        if let problem = AccessPolicy.problem(of: request, for: signingRequest.claimedSubject) {
            return try await deny(request, problem)
        }
        // Forward the request that was checked, not the text from which it was parsed.
        var checked = request
        checked.request = signingRequest.pem.bytes
        let signed = try await signature(for: checked)
        if let certificate = signed.certificate {
            var issued = request
            issued.certificate = certificate
            _ = try await hub.updateStatus(issued, by: Self.manager)
            logger.notice(
                "issued a user certificate", metadata: ["cluster": "\(cluster.name)", "user": "\(request.userName)"])
            return true
        }
        guard signed.isFinished else { return false }
        let reasons = [ConditionType.denied, .failed]
            .compactMap { signed.condition($0)?.message }
        return try await deny(request, "the site's signer refused the request: \(reasons.joined(separator: "; "))")
    }

    /// Returns the site's approved copy of the request, with the certificate if the signer is quick.
    private func signature(for request: CertificateSigningRequest) async throws -> CertificateSigningRequest {
        let wanted = AccessPolicy.copy(of: request, labelled: [Self.originLabel: request.uid])
        if let present = try await site.find(CertificateSigningRequest.self, name: wanted.name) {
            guard AccessPolicy.isSame(present, as: wanted) else {
                var refused = wanted
                let message = "the site has another request with the name \(wanted.name)"
                refused.set(
                    Condition(.failed, .isTrue, reason: .nameTaken, message: message),
                    now: time.now)
                return refused
            }
            return present.isApproved || present.isFinished ? present : try await approve(present, for: request)
        }
        var copy = try await approve(try await site.create(wanted, by: Self.manager), for: request)
        for _ in 0..<Self.polls where !copy.isFinished {
            try await time.sleep(for: Self.interval)
            copy = CertificateSigningRequest(try await site.get(wanted.key))
        }
        return copy
    }

    private func approve(
        _ copy: CertificateSigningRequest, for request: CertificateSigningRequest
    ) async throws -> CertificateSigningRequest {
        var approved = copy
        approved.set(
            Condition(
                .approved, .isTrue, reason: .requestedThroughHub,
                message: "\(request.userName) requested it from the hub"), now: time.now)
        let options = WriteOptions(fieldManager: Self.manager)
        let written = try await site.update(Unstructured(approved), subresource: .approval, options)
        return CertificateSigningRequest(written)
    }

    /// Marks a request as failed. Always returns `true`, since the request is then finished.
    private func deny(_ request: CertificateSigningRequest, _ reason: String) async throws -> Bool {
        var refused = request
        refused.set(
            Condition(.failed, .isTrue, reason: .refusedBySite, message: reason), now: time.now)
        _ = try await hub.updateStatus(refused, by: Self.manager)
        logger.notice("denied a user certificate", metadata: ["user": "\(request.userName)", "reason": "\(reason)"])
        return true
    }

    /// Deletes the site's copies of requests that are finished or deleted.
    private func deleteCopies(except open: Set<String>) async throws {
        for copy in try await site.list(CertificateSigningRequest.self) {
            guard let origin = copy.labels[Self.originLabel], !open.contains(origin) else { continue }
            do {
                try await site.delete(copy.key, DeleteOptions())
            } catch let error as StatusError where error.reason == .notFound {
                continue
            }
        }
    }
}

/// Runs the passes of an ``AccessIssuer`` on the host that leads a site.
struct AccessIssuerController: Component {
    let name = "user certificates"
    let interval: Duration? = .seconds(4)
    let namespace: String
    let site: any ResourceClient
    let hub: HubLink
    let time: any TimeSource
    let logger: Logger

    var inputs: [Input] { [hub.session.changesAtHub] }

    func reconcile() async throws {
        try await AccessIssuer(namespace: namespace, site: site, hub: hub.cachingClient(), time: time, logger: logger)
            .pass()
        // Changes come in bursts.
        try await time.sleep(for: .milliseconds(500))
    }
}
