import APIMachinery
public import APIServer
import CorbelAPI
public import Effects
public import Logging
import PKI
import Provisioning
public import ResourceClient

/// Issues certificates of the site to hosts whose certificate from the hub has expired, on a control-plane host.
///
///     POST /certificate   a signing request as PEM; the response is the certificate as PEM
///     POST /register      {"name", "token", "publicKeyDigest"} of a machine that the site has created
///
/// The client is anonymous, since all of its certificates may have expired. The request's signature authenticates it:
/// the site signs only the key that the hub has last reported for that host (`status.hostKeys` of the EdgeCluster). A
/// replayed request yields a certificate that is useless without the key.
public struct HostCertificateIssuer: RequestHandler {
    static let path = "/certificate"
    static let registrationPath = "/register"

    /// How long a revoked host keeps such a certificate.
    private static let validity = Duration.seconds(86_400)
    private static let manager = "corbel-agent"
    /// How often the issuer checks whether the site's signer has signed, and the time between two checks.
    private static let polls = (count: 20, interval: Duration.milliseconds(250))

    /// Handles all other paths.
    let others: any RequestHandler
    let namespace: String
    /// Returns a client with all permissions; `nil` on a host outside the control plane.
    let site: @Sendable () async throws -> (any ResourceClient)?
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger

    public init(
        others: any RequestHandler, namespace: String,
        site: @escaping @Sendable () async throws -> (any ResourceClient)?, time: any TimeSource,
        random: any RandomSource, logger: Logger
    ) {
        self.others = others
        self.namespace = namespace
        self.site = site
        self.time = time
        self.random = random
        self.logger = logger
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard [Self.path, Self.registrationPath].contains(request.path), request.method == "POST" else {
            return await others.handle(request)
        }
        do {
            if request.path == Self.registrationPath { return try await register(request.body) }
            let certificate = try await issue(try SigningRequest(pem: PEM(bytes: request.body)))
            return .document(.init(contentType: "application/pem-certificate-chain", body: certificate))
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "cannot issue a certificate"))
        }
    }

    private func register(_ bytes: [UInt8]) async throws -> APIResponse {
        guard let site = try await site() else { throw StatusError(.serviceUnavailable, "this host has no API server") }
        let body: [String: String] = (try? JSONValue(parsing: bytes))?.stringMap ?? [:]
        guard let name = body["name"], let token = body["token"], let key = body["publicKeyDigest"],
            key.utf8.count == 64, key.allSatisfy({ "0123456789abcdef".contains($0) }),
            try await site.redeem(token, of: EdgeHost.key(namespace: namespace, name: name), for: key)
        else { throw StatusError(.forbidden, "the token is not that of this host, or another machine has used it") }
        return .document(.init(body: Array("{}".utf8)))
    }

    /// Returns the key of each host. The site knows that of a provisioned machine before the hub does.
    private static func keys(of cluster: EdgeCluster) -> [String: String] {
        var keys = cluster.hostKeys
        for record in cluster.instances {
            keys[record.host] = cluster.revokedHosts.contains(record.host) ? nil : record.publicKeyDigest
        }
        return keys
    }

    /// Returns the certificate as PEM.
    ///
    /// - Throws: `forbidden` unless the request is for a host's name, without groups, and signed with its key.
    func issue(_ request: SigningRequest) async throws -> [UInt8] {
        guard let site = try await site() else { throw StatusError(.serviceUnavailable, "this host has no API server") }
        let known = try await site.list(EdgeCluster.self, namespace: namespace).flatMap(Self.keys(of:))
        let host = known.first { host in
            let subject = CertificateSubject(commonName: EdgeHost.userName(namespace: namespace, name: host.key))
            return host.value == request.publicKeyDigest && subject == request.claimedSubject
        }
        guard let host else {
            throw StatusError(.forbidden, "no host of this cluster has that name and key, or the host is revoked")
        }
        let certificate = try await sign(request, at: site)
        logger.notice("issued a certificate to a host", metadata: ["host": "\(host.key)"])
        return certificate
    }

    /// Has the site's own signer sign the request. Kubernetes deletes the CertificateSigningRequest by itself.
    private func sign(_ request: SigningRequest, at site: any ResourceClient) async throws -> [UInt8] {
        var object = CertificateSigningRequest(name: "corbel-host-\(random.uuid())")
        object.signerName = CertificateSigningRequest.clientSigner
        object.request = request.pem.bytes
        object.usages = ["client auth", "digital signature"]
        object.expiration = Self.validity
        object = try await site.create(object, by: Self.manager)
        object.set(Condition(.approved, .isTrue, reason: .approved, message: "the key is the host's"), now: time.now)
        let options = WriteOptions(fieldManager: Self.manager)
        _ = try await site.update(Unstructured(object), subresource: .approval, options)
        for _ in 0..<Self.polls.count {
            try await time.sleep(for: Self.polls.interval)
            let current = CertificateSigningRequest(try await site.get(object.key))
            if let certificate = current.certificate { return certificate }
        }
        throw StatusError(.serviceUnavailable, "kube-controller-manager has not signed \(object.name)")
    }
}
