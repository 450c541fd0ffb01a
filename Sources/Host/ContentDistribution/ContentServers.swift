import APIServer
import CorbelAPI
import Distributions
import Effects
import HTTPServer
public import HostStateMachine
public import HostStorage
public import Logging
import PKI
public import SiteServices

/// The two servers of a host's cache: one for its containerd, and on a control-plane host, one for the site's other
/// hosts. The latter also has the ``HostCertificateIssuer`` and the ``JoinCredentialHandler``.
public struct ContentServers: Sendable {
    /// The port for containerd, on loopback. The OS image names it in `hosts.toml`.
    static let mirrorPort = 7445
    /// Where `corbel-mirror.socket` forwards that port to. An OS image of 0.1.0 has no such unit.
    private static let mirrorDirectory = "/run/corbel-mirror"

    let address: String
    let registration: HostRegistrationRecord
    let cache: ContentCache
    let site: SiteContentReader
    let access: SiteAccess
    let effects: HostEffects
    let logger: Logger
    /// Returns whether this host reaches the hub, for its neighbours' ``HubProbe``.
    let reachability: @Sendable () async -> HealthSignal

    public init(
        address: String, registration: HostRegistrationRecord, cache: ContentCache, site: SiteContentReader,
        access: SiteAccess, effects: HostEffects, logger: Logger,
        reachability: @escaping @Sendable () async -> HealthSignal = { .unknown }
    ) {
        self.address = address
        self.registration = registration
        self.cache = cache
        self.site = site
        self.access = access
        self.effects = effects
        self.logger = logger
        self.reachability = reachability
    }

    /// Serves containerd until it is cancelled.
    public func serveMirror() async throws {
        var configuration = HTTPServer.Configuration.plaintext(host: "127.0.0.1", port: Self.mirrorPort)
        if try await effects.files.exists(Self.mirrorDirectory) {
            let path = "\(Self.mirrorDirectory)/agent.sock"
            try await effects.files.remove(path)
            configuration.socketPath = path
        }
        try await serve(configuration, content(for: .containerRuntime))
    }

    /// Serves the site whenever this is a control-plane host, until it is cancelled.
    public func servePeers() async throws {
        let audience = ContentHandler.Audience.peers { [site] in try await site.allows($0, toRead: $1, isCached: $2) }
        let credentials = JoinCredentialHandler(others: content(for: audience), namespace: registration.namespace) {
            try await access.administrator()
        }
        let handler = HostCertificateIssuer(
            others: credentials, namespace: registration.namespace,
            site: { [access] in try await access.administrator() }, time: effects.time, random: effects.random,
            logger: logger)
        while true {
            guard let current = try await peerConfiguration() else {
                try await effects.time.sleep(for: .seconds(2))
                continue
            }
            try await runTogether([{ try await serve(current, handler) }, { try await untilReplaced(current) }])
        }
    }

    private func content(for audience: ContentHandler.Audience) -> any RequestHandler {
        let content = ContentHandler(cache: cache, audience: audience, time: effects.time)
        return HubProbe.Handler(others: content, reachability: reachability)
    }

    private func serve(_ configuration: HTTPServer.Configuration, _ handler: any RequestHandler) async throws {
        var configuration = configuration
        configuration.bodyLimit = 1 << 10
        try await HTTPServer(
            configuration, handler: handler,
            authenticator: PeerAuthenticator(namespace: registration.namespace), logger: logger
        ).run()
    }

    /// Returns when the certificate has been renewed, or removed by a reset.
    private func untilReplaced(_ current: HTTPServer.Configuration) async throws {
        while let next = try await peerConfiguration(), next.certificate == current.certificate,
            next.clientCAs == current.clientCAs
        {
            try await effects.time.sleep(for: .seconds(10))
        }
    }

    /// The host presents the certificate of its API server, which names its address and which all hosts of the site
    /// trust already. It accepts the same CAs as that server.
    private func peerConfiguration() async throws -> HTTPServer.Configuration? {
        let (files, limit) = (effects.files, 256 << 10)
        let layout = try await files.nodeLayout()
        guard try await files.exists(layout.adminKubeconfig) else { return nil }
        let cas = [try await files.clientCAs(of: layout), registration.caBundle.bytes]
        let certificate = try await files.read(layout.serverCertificate, limit: limit)
        // After a power cut the file may be empty, and a server without a certificate would have no TLS.
        guard !certificate.isEmpty else { return nil }
        return HTTPServer.Configuration(
            host: address, port: SiteDirectory.peerPort, certificate: certificate,
            privateKey: try await files.read(layout.serverKey, limit: limit), clientCAs: cas.filter { !$0.isEmpty })
    }
}
