public import CorbelAPI
import Effects
public import HostStorage
public import HubConnection
public import Logging
import PKI

/// Registers a machine with the site that has created it, which needs no hub.
///
/// The host is then like one that has lost its certificate from the hub: ``HostCertificateRequester`` gets one from the
/// site, and ``HubLink`` one from the hub once the site has reported the host's key.
public struct SiteRegistration: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    let hub: HubLink
    let logger: Logger

    public init(configuration: AgentConfiguration, effects: HostEffects, hub: HubLink, logger: Logger) {
        self.configuration = configuration
        self.effects = effects
        self.hub = hub
        self.logger = logger
    }

    /// Returns once the host is registered.
    ///
    /// - Parameter join: `corbel.join` of the host's user data.
    public func run(_ join: JSONValue) async throws {
        let store = HostIdentityStore(directory: configuration.dataDirectory, files: effects.files)
        guard try await store.registration() == nil, let given = SiteAddress(json: join),
            let token = try await hub.token()
        else { return }
        let site = SiteAddress(endpoints: given.endpoints, caBundle: given.caBundle)
        let key = try await store.key(logger: logger).publicKeyDigest
        try await send(
            ["name": .string(configuration.name), "token": .string(token), "publicKeyDigest": .string(key)], to: site)
        try await SiteDirectory(configuration, files: effects.files).learn(site)
        try await store.save(revisionKey: SignatureVerifier(pem: PEM(text: join["revisionKey"]?.stringValue ?? "")))
        try await store.save(
            HostRegistrationRecord(
                namespace: configuration.namespace, name: configuration.name, certificate: PEM(text: ""),
                caBundle: PEM(text: join["hostCA"]?.stringValue ?? "")))
        logger.notice("registered with the site; the certificate from the hub follows")
    }

    /// Tries one control-plane host after the other, until one accepts.
    private func send(_ body: JSONValue, to site: SiteAddress) async throws {
        var anonymous = ClientIdentity(caBundle: Array(site.caBundle.utf8))
        anonymous.retriesConnections = false
        let client = try effects.httpClient(anonymous)
        var warnings: Set<String> = []
        while true {
            for server in site.endpoints.compactMap({ try? SocketEndpoint($0) }) {
                let endpoint = SocketEndpoint(host: server.host, port: SiteDirectory.peerPort)
                let url = "https://\(endpoint)\(HostCertificateIssuer.registrationPath)"
                do {
                    let request = HTTPRequest("POST", url, body: body.encoded, timeout: .seconds(15))
                    _ = try await client.send(request, limit: 64 << 10).document(from: url)
                    return
                } catch let error as StatusError {
                    let isNew = !error.isTransient && warnings.insert(error.message).inserted
                    logger.log(
                        level: isNew ? .warning : .debug, "cannot register with the site",
                        metadata: ["error": "\(error.message)"])
                }
            }
            try await effects.time.sleep(for: .seconds(3))
        }
    }
}
