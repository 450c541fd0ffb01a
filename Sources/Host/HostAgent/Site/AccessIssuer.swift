import APIMachinery
import CorbelAPI
import Effects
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
    private static let looks = 12
    private static let interval: Duration = .milliseconds(250)

    let namespace: String
    let site: any ResourceClient
    let hub: any ResourceClient
    /// Real time, which users and signers go by.
    let time: any TimeSource
    let logger: Logger

    /// Answers the requests that are open at the hub.
    func pass() async throws {
        var open: Set<String> = []
        for cluster in try await site.list(EdgeCluster.self, namespace: namespace) {
            for request in try await requests(for: cluster) where try await !answer(request, of: cluster) {
                open.insert(request.uid)
            }
        }
        try await deleteCopies(except: open)
    }

    /// Returns the requests at the hub that still need an answer from this cluster's site.
    private func requests(for cluster: EdgeCluster) async throws -> [CertificateSigningRequest] {
        var options = ListOptions()
        options.labelSelector =
            "\(WellKnown.clusterName)=\(cluster.name),\(WellKnown.clusterNamespace)=\(cluster.namespace)"
        return try await hub.list(CertificateSigningRequest.groupKind, options).items
            .map { CertificateSigningRequest($0) }
            .filter { $0.isForSite(ofCluster: cluster.name, in: cluster.namespace) && !$0.isFinished && !$0.isDeleting }
    }

    /// Answers a request. Returns whether it has its answer now.
    private func answer(_ request: CertificateSigningRequest, of cluster: EdgeCluster) async throws -> Bool {
        let asked: SigningRequest
        do {
            asked = try SigningRequest(pem: PEM(bytes: request.request))
        } catch {
            return try await refuse(request, "spec.request: \(error.message)")
        }
        if let problem = AccessPolicy.problem(of: request, for: asked.claimedSubject, at: cluster) {
            return try await refuse(request, problem)
        }
        // Forward the request that was checked, not the text from which it was parsed.
        var judged = request
        judged.request = asked.pem.bytes
        let signed = try await signature(for: judged)
        if let certificate = signed.certificate {
            var answered = request
            answered.certificate = certificate
            _ = try await hub.updateStatus(answered, by: Self.manager)
            logger.notice("issued a certificate of \(cluster.name) to \(request.userName)")
            return true
        }
        guard signed.isFinished else { return false }
        let reasons = [CertificateSigningRequest.denied, CertificateSigningRequest.failed]
            .compactMap { signed.condition($0)?.message }
        return try await refuse(request, "the site's signer refused the request: \(reasons.joined(separator: "; "))")
    }

    /// Returns the site's approved copy of the request, with the certificate if the signer is quick.
    private func signature(for request: CertificateSigningRequest) async throws -> CertificateSigningRequest {
        let wanted = AccessPolicy.copy(of: request, labelled: [Self.originLabel: request.uid])
        if let present = try await site.find(CertificateSigningRequest.self, name: wanted.name) {
            guard AccessPolicy.isSame(present, as: wanted) else {
                var refused = wanted
                let message = "the site has another request with the name \(wanted.name)"
                refused.set(
                    Condition(CertificateSigningRequest.failed, .isTrue, reason: "NameTaken", message: message),
                    now: time.now)
                return refused
            }
            return present.isApproved || present.isFinished ? present : try await approve(present, for: request)
        }
        var copy = try await approve(try await site.create(wanted, by: Self.manager), for: request)
        for _ in 0..<Self.looks where !copy.isFinished {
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
                CertificateSigningRequest.approved, .isTrue, reason: "AskedThroughHub",
                message: "\(request.userName) requested it from the hub"), now: time.now)
        let options = WriteOptions(fieldManager: Self.manager)
        let written = try await site.update(Unstructured(approved), subresource: .approval, options)
        return CertificateSigningRequest(written)
    }

    /// Refuses a request. Always returns `true`, since a refusal is an answer.
    private func refuse(_ request: CertificateSigningRequest, _ reason: String) async throws -> Bool {
        var refused = request
        refused.set(
            Condition(CertificateSigningRequest.failed, .isTrue, reason: "SiteRefuses", message: reason), now: time.now)
        _ = try await hub.updateStatus(refused, by: Self.manager)
        logger.notice("refused a certificate to \(request.userName): \(reason)")
        return true
    }

    /// Deletes the copies that were answered, and those whose request no longer exists.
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

/// The rules by which a site issues certificates to users of the hub.
enum AccessPolicy {
    /// The longest validity of such a certificate. A user who loses access to the hub thus loses access to the
    /// site within a day, without a revocation list.
    static let longest: Duration = .seconds(86_400)
    private static let preset: Duration = .seconds(8 * 3600)
    private static let shortest: Duration = .seconds(600)

    private static let usages: Set<String> = ["client auth", "digital signature", "key encipherment"]

    /// Returns why the site refuses a request; `nil` if it accepts the request.
    ///
    /// - Parameter subject: The subject that the request claims.
    static func problem(
        of request: CertificateSigningRequest, for subject: CertificateSubject, at cluster: EdgeCluster
    ) -> String? {
        if cluster.json["status", "authority"]?.stringValue == "Site" {
            return "the site is under its own authority, and issues no certificates through the hub"
        }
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

    /// Whether an existing request at the site asks for the same as our copy. Otherwise anyone who may create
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
        copy.expiration = min(max(request.expiration ?? preset, shortest), longest)
        return copy
    }
}
