public import AgentRuntime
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
        await directory.adopt(hostCertificate: try await send(request, trusting: caBundle))
        logger.notice("got a certificate from the site, because that from the hub is not usable")
    }

    /// Tries one control-plane host after the other, and returns the first certificate.
    private func send(_ request: SigningRequest, trusting caBundle: [UInt8]) async throws -> PEM {
        var anonymous = ClientIdentity(caBundle: caBundle)
        anonymous.retriesConnections = false
        let client = try access.effects.httpClient(anonymous)
        var failure = StatusError(.serviceUnavailable, "no control-plane host is known")
        for server in await access.directory.otherServers() {
            let endpoint = SocketEndpoint(host: server.host, port: SiteDirectory.peerPort)
            let url = "https://\(endpoint)\(HostCertificateIssuer.path)"
            do {
                let response = try await client.send(
                    HTTPRequest("POST", url, body: request.pem.bytes, timeout: .seconds(15)), limit: 64 << 10)
                guard response.status == 200 else { throw StatusError(json: try JSONValue(parsing: response.body)) }
                return PEM(bytes: response.body)
            } catch let error as StatusError {
                failure = error
            }
        }
        throw failure
    }
}
