import APIMachinery
public import CorbelAPI
public import Effects
public import KubeClient
import PKI
import Planning
import Reports
public import ResourceClient

/// A kubeconfig with a certificate that a site has issued.
public struct IssuedKubeconfig: Sendable {
    public var file: Kubeconfig
    /// The user that the certificate names.
    public var user: String
    /// When the certificate expires.
    public var expires: Timestamp

    public init(file: Kubeconfig, user: String, expires: Timestamp) {
        self.file = file
        self.user = user
        self.expires = expires
    }
}

/// Requests a certificate from a site through the hub. The private key never leaves the client.
public struct AccessRequest: Sendable {
    public let cluster: EdgeCluster
    private let endpoint: SiteEndpoint
    private let user: String
    private let role: CertificateSigningRequest.SiteRole
    private let validity: Duration

    /// - Parameter user: The requesting user's name at the hub.
    /// - Throws: `UserFacingError` if the site has not reported a valid address.
    public init(
        cluster: EdgeCluster, user: String, role: CertificateSigningRequest.SiteRole, validity: Duration
    ) throws {
        self.cluster = cluster
        endpoint = try SiteEndpoint(of: cluster)
        self.user = user
        self.role = role
        self.validity = validity
    }

    /// Generates a key, requests a certificate for it, and deletes the request again. Only the result has the key.
    ///
    /// - Parameters:
    ///   - wait: Watches the request until ``certificate(in:from:)`` finds the certificate in it.
    ///   - onLeftover: Is told the name of a request that could not be deleted. It contains only a public key.
    /// - Throws: `UserFacingError` if the user may not request the certificate, or the site refuses it.
    public func issue(
        with client: any ResourceClient, wait: (ObjectKey) async throws -> [UInt8],
        onLeftover: (String, any Error) -> Void = { _, _ in }
    ) async throws -> IssuedKubeconfig {
        let key = PrivateKey()
        let request = try await create(try signingRequest(for: key), with: client)
        let certificate: Result<[UInt8], any Error>
        do {
            certificate = .success(try await wait(request.key))
        } catch {
            certificate = .failure(error)
        }
        do {
            try await client.delete(request.key)
        } catch {
            // Most users may not delete requests. The hub deletes those later.
            if (error as? StatusError)?.reason != .forbidden { onLeftover(request.name, error) }
        }
        return try kubeconfig(certificate.get(), key)
    }

    /// Like ``issue(with:wait:onLeftover:)``, for a client in the hub's process, which can afford to poll.
    public func issue(
        with client: any ResourceClient, time: any TimeSource, timeout: Duration
    ) async throws -> IssuedKubeconfig {
        let interval = Duration.milliseconds(250)
        return try await issue(with: client) { key in
            for _ in 0..<Int(timeout / interval) {
                if let found = try Self.certificate(in: try await client.find(key), from: cluster.name) { return found }
                try await time.sleep(for: interval)
            }
            throw UserFacingError(
                "the site of \(cluster.name) has not issued a certificate within \(timeout.goNotation)",
                hint: "see on the cluster's page whether the site is reachable, then try again")
        }
    }

    private func create(
        _ request: CertificateSigningRequest, with client: any ResourceClient
    ) async throws -> CertificateSigningRequest {
        do {
            return try await client.create(request, by: ObjectApplier.fieldManager)
        } catch let error as StatusError where error.reason == .forbidden {
            throw UserFacingError(
                error.message,
                hint: "this requires a role in the project, such as view or edit: ask an administrator")
        }
    }

    /// Returns the request to create at the hub.
    private func signingRequest(for key: PrivateKey) throws -> CertificateSigningRequest {
        let subject = CertificateSubject(commonName: user, organizations: [role.rawValue])
        var request = CertificateSigningRequest(generateName: "kubeconfig-", atSiteOf: cluster)
        request.request = try SigningRequest(subject, key: key).pem.bytes
        request.usages = ["client auth", "digital signature"]
        request.expiration = validity
        return request
    }

    /// Returns the certificate that the site has issued; `nil` while the request is pending.
    ///
    /// - Throws: `UserFacingError` if the request was denied, has failed or was deleted.
    public static func certificate(in object: Unstructured?, from cluster: String) throws -> [UInt8]? {
        guard let request = object.map({ CertificateSigningRequest($0) }) else {
            throw UserFacingError("the request was deleted before the site of \(cluster) responded")
        }
        if let certificate = request.certificate { return certificate }
        for type in [ConditionType.denied, .failed] where request.isTrue(type) {
            let reason = request.condition(type)?.message ?? type.rawValue
            throw UserFacingError("the site of \(cluster) did not issue a certificate: \(reason)")
        }
        return nil
    }

    /// Returns a kubeconfig with the certificate that the site has issued.
    ///
    /// - Throws: `UserFacingError` if the certificate belongs to another key.
    private func kubeconfig(_ certificate: [UInt8], _ key: PrivateKey) throws -> IssuedKubeconfig {
        let info = try CertificateInfo(pem: PEM(bytes: certificate))
        guard try info.publicKeyDigest == key.publicKeyDigest else {
            throw UserFacingError("the site of \(cluster.name) returned a certificate for another key")
        }
        let file = Kubeconfig(
            name: cluster.name, server: endpoint.server, caBundle: Array(endpoint.caBundle.utf8),
            userName: "\(cluster.name)-\(role)", certificate: certificate, privateKey: try key.pem.bytes)
        return IssuedKubeconfig(file: file, user: user, expires: info.validity.notAfter)
    }
}
