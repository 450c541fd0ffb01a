public import Components
import CorbelAPI
import Effects
public import HostStorage
import HubConnection
public import Logging
import PKI

/// Gets a certificate from the site's ``HostCertificateIssuer`` while the host's certificate from the hub is expired,
/// damaged or rejected. The certificate is kept only in memory.
public struct HostCertificateRequester: Component {
    public let name = "certificate requester"
    public let interval: Duration? = .seconds(10)
    /// The hub gets the first chance to replace the certificate.
    public let initialDelay = Duration.seconds(10)

    let registration: HostRegistrationRecord
    let access: SiteAccess
    let logger: Logger

    public init(registration: HostRegistrationRecord, access: SiteAccess, logger: Logger) {
        self.registration = registration
        self.access = access
        self.logger = logger
    }

    public func reconcile() async throws {
        let directory = access.directory
        guard await !directory.hasAPIServer(), let caBundle = try await directory.caBundle() else { return }
        let identity = try await access.hub.identity(trusting: caBundle)
        guard !access.isUsable(identity) else { return }
        let current = await directory.hostCertificate.flatMap { try? CertificateInfo(pem: $0) }
        guard current?.validity.isDueForRenewal(at: access.effects.time.now) ?? true else { return }
        let name = EdgeHost.userName(namespace: registration.namespace, name: registration.name)
        let key = try PrivateKey(pem: PEM(bytes: identity.privateKey))
        let request = try SigningRequest(CertificateSubject(commonName: name), key: key)
        let issued = try await access.sendToPeers(
            "POST", HostCertificateIssuer.path, body: request.pem.bytes, as: ClientIdentity(caBundle: caBundle))
        await directory.adopt(hostCertificate: PEM(bytes: issued))
        logger.notice("got a certificate from the site, because that from the hub is not usable")
    }
}
