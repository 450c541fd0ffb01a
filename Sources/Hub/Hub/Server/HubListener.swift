import APIServer
import CorbelAPI
import Effects
import HTTPServer
import History
import HostRegistration
import HubStorage
import Identity
import PKI

/// The hub's HTTPS server, and the certificate that it presents.
struct HubListener: Sendable {
    private static let wildcards = ["0.0.0.0", "::"]

    let server: HTTPServer

    private let hub: HubComponents
    private let certificate: PEM
    /// Has the port once the server listens on it.
    private let ports: AsyncStream<Int>

    /// - Parameter custom: The administrator's certificate, which is presented for the names that it covers.
    init(_ hub: HubComponents, handler: any RequestHandler, custom: CertificateService) async throws {
        let (configuration, logger) = (hub.environment.configuration, hub.environment.logger)
        try await hub.identity.warnOfDroppedNames(logger)
        let serving = try await hub.identity.serving()
        var settings = HTTPServer.Configuration(
            host: configuration.host, port: configuration.port, certificate: serving.certificate.bytes,
            privateKey: serving.key.bytes, clientCAs: (hub.keys.cas + [hub.keys.hostCA]).map { $0.certificate.bytes },
            namedCertificate: custom.presented)
        settings.handshakes = hub.handshakes
        settings.traffic = hub.traffic.record
        let (ports, listening) = AsyncStream.makeStream(of: Int.self)
        self.hub = hub
        self.ports = ports
        certificate = serving.certificate
        server = try HTTPServer(
            settings, handler: handler, authenticator: hub.access.authenticator, logger: logger,
            onListening: { listening.yield($0) })
    }

    /// Once the server listens, writes the administrator's kubeconfig and calls `onReady`. Then renews the certificates
    /// and the Lease with its address until it is cancelled.
    func announceAndRenew(_ onReady: @Sendable (HubServer.Readiness) async -> Void) async throws {
        guard let port = await ports.first(where: { _ in true }) else { return }
        let identity = hub.identity
        let url = "https://\(SocketEndpoint(host: try await reachableHost(), port: port))"
        // A hub whose disk is full still starts, and `corbel hub setup-code` can print a code later.
        let setupCode = try? await hub.access.identities.setupCodeIfNeeded()
        // An error here is fatal: without the kubeconfig, the administrator cannot reach the hub.
        try await identity.writeKubeconfig(server: url)
        await onReady(.init(url: url, kubeconfigPath: identity.directory.kubeconfigPath, setupCode: setupCode))
        guard hub.environment.configuration.sharesStore else { return try await renew(for: url) }
        let address = try await advertisedAddress(port: port)
        try await runTogether([{ try await renew(for: url) }, { try await hub.peers.run(advertising: address) }])
    }

    private func advertisedAddress(port: Int) async throws -> SocketEndpoint {
        let configuration = hub.environment.configuration
        if let address = configuration.advertisedAddress { return address }
        if !Self.wildcards.contains(configuration.host) { return SocketEndpoint(host: configuration.host, port: port) }
        let line = try await hub.environment.files.read("/proc/sys/kernel/hostname", limit: 256)
        let name = String(repairing: line).prefix { !$0.isNewline }
        return try SocketEndpoint("\(name):\(port)")
    }

    private func renew(for url: String) async throws {
        try await hub.identity.renew(certificate, server: url, logger: hub.environment.logger) { certificate, key in
            try server.replaceCertificate(certificate.bytes, privateKey: key.bytes)
        }
    }

    /// Returns the host for the administrator's kubeconfig. For a wildcard listen address, prefers an external name.
    private func reachableHost() async throws -> String {
        let host = hub.environment.configuration.host
        guard Self.wildcards.contains(host) else { return host }
        let names = try await hub.identity.externalNames().filter { !$0.hasPrefix("*") }
        // The first name of a hub on its own hosts is a virtual IP, on which its agent must not depend.
        return (hub.environment.configuration.ownHost == nil ? names.first : names.last) ?? "127.0.0.1"
    }
}
