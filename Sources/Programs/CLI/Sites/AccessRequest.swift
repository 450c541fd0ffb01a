import APIMachinery
import CorbelAPI
import Effects
import KubeClient
import PKI
import ResourceClient

/// A kubeconfig with a certificate that a site has issued.
struct IssuedKubeconfig: Sendable {
    var file: Kubeconfig
    /// The user that the certificate names.
    var user: String
    /// When the certificate expires.
    var end: Timestamp
}

/// Requests a certificate from a site through the hub. The key is created here and never leaves this machine.
struct AccessRequest: Sendable {
    let cluster: EdgeCluster
    let access: SiteAccess
    /// The requesting user, as the hub knows them.
    let user: String
    let role: CertificateSigningRequest.SiteRole
    let validity: Duration

    /// Returns the request to create at the hub.
    func signingRequest(for key: PrivateKey) throws -> CertificateSigningRequest {
        let subject = CertificateSubject(commonName: user, organizations: [role.rawValue])
        var request = CertificateSigningRequest(generateName: "kubeconfig-", atSiteOf: cluster)
        request.request = try SigningRequest(subject, key: key).pem.bytes
        request.usages = ["client auth", "digital signature"]
        request.expiration = validity
        return request
    }

    /// Returns the certificate that the site has issued; `nil` while it has not answered.
    ///
    /// - Throws: ``CommandFailure`` if the site refuses, or if the request has been deleted.
    static func answer(_ object: Unstructured?, from cluster: String) throws -> [UInt8]? {
        guard let request = object.map({ CertificateSigningRequest($0) }) else {
            throw CommandFailure("the request was deleted before the site of \(cluster) answered it")
        }
        if let certificate = request.certificate { return certificate }
        for type in [CertificateSigningRequest.denied, CertificateSigningRequest.failed] where request.isTrue(type) {
            let reason = request.condition(type)?.message ?? type
            throw CommandFailure("the site of \(cluster) did not issue a certificate: \(reason)")
        }
        return nil
    }

    /// Returns a kubeconfig with the certificate that the site has issued.
    ///
    /// - Throws: ``CommandFailure`` if the certificate belongs to another key.
    func kubeconfig(_ certificate: [UInt8], _ key: PrivateKey) throws -> IssuedKubeconfig {
        let info = try CertificateInfo(pem: PEM(bytes: certificate))
        guard try info.publicKeyDigest == key.publicKeyDigest else {
            throw CommandFailure("the site of \(cluster.name) returned a certificate for another key")
        }
        let file = Kubeconfig(
            name: cluster.name, server: access.server, authority: Array(access.authority.utf8),
            userName: "\(cluster.name)-\(role)", certificate: certificate, privateKey: try key.pem.bytes)
        return IssuedKubeconfig(file: file, user: user, end: info.validity.notAfter)
    }
}

extension CommandContext {
    /// Creates the request, waits for the site's answer, and deletes the request again.
    func certificate(
        for request: AccessRequest, _ key: PrivateKey, _ client: KubeClient, timeout: Duration
    ) async throws -> [UInt8] {
        let created = try await create(try request.signingRequest(for: key), client)
        let name = request.cluster.name
        let late = CommandFailure(
            "the site of \(name) has not answered within \(DurationArgument(timeout))",
            hint:
                "run `corbel check \(name) -n \(request.cluster.namespace)` to see whether the site is reachable; it "
                + "answers once its link is up")
        let following = Following(
            client: client, time: time, progress: progress, timeout: timeout, late: late,
            subject: "a certificate from the site of \(name)")
        do {
            let certificate = try await following.until(created.key) { try AccessRequest.answer($0, from: name) }
            await withdraw(created, client)
            return certificate
        } catch {
            await withdraw(created, client)
            throw error
        }
    }

    private func create(
        _ request: CertificateSigningRequest, _ client: KubeClient
    ) async throws -> CertificateSigningRequest {
        do {
            return try await client.create(request, by: ObjectApplier.fieldManager)
        } catch let error as StatusError where error.reason == .forbidden {
            throw CommandFailure(
                error.message,
                hint: "this takes a role in the project, such as edit, and the ClusterRole site-access: ask an "
                    + "administrator of the hub")
        }
    }

    /// Deletes the request on a best-effort basis: one that remains is harmless, since it contains only a public key.
    private func withdraw(_ request: CertificateSigningRequest, _ client: KubeClient) async {
        do {
            try await client.delete(request.key, DeleteOptions())
        } catch let error as StatusError where error.reason == .forbidden {
            // The ClusterRole site-access does not include this. The hub deletes the request later.
        } catch {
            progress.event(
                "the request \(request.name) could not be deleted: \(CommandFailure(diagnosing: error).message)"
            )
        }
    }
}
