import APIServer
import Effects
import KubeClient
public import Logging
public import PKI

/// The hub's serving certificate and the administrator's client certificate, both issued by the hub's CA.
///
/// Both are valid for a year, and are renewed when a third of that remains, at startup or while the hub runs.
public struct HubIdentity: Sendable {
    private static let validity = Duration.seconds(365 * 86_400)
    private static let checkInterval = Duration.seconds(3600)

    public let directory: DataDirectory
    public let ca: CertificateAuthority
    /// The names and addresses under which this machine, and other hubs of the same store, reach the hub.
    public let ownNames: [String]
    /// The names and addresses from `--tls-san`, under which other machines reach the hub.
    let alternativeNames: [String]
    /// The CA that is about to replace `ca`.
    var nextCA: CertificateAuthority?

    public init(
        directory: DataDirectory, ca: CertificateAuthority, ownNames: [String], alternativeNames: [String],
        nextCA: CertificateAuthority? = nil
    ) {
        self.directory = directory
        self.ca = ca
        self.ownNames = ownNames
        self.alternativeNames = alternativeNames
        self.nextCA = nextCA
    }

    /// Returns `alternativeNames`, or if that is empty, the external names in the existing certificate. Otherwise a
    /// restart without `--tls-san` would lock out every host at the next renewal.
    public func externalNames() async throws -> [String] {
        guard alternativeNames.isEmpty else { return alternativeNames }
        return try await directory.names(in: "server").filter { !ownNames.contains($0) }
    }

    /// Returns the URL at which hosts reach the hub; empty without an external name, or if the port is 0.
    public func externalURL(port: Int) async throws -> String {
        let local: Set = ["localhost", "127.0.0.1", "::1", "0.0.0.0", "::"]
        let names = try await externalNames() + ownNames
        guard let name = names.first(where: { !$0.hasPrefix("*") && !local.contains($0) }), port != 0 else { return "" }
        return "https://\(SocketEndpoint(host: name, port: port))"
    }

    /// Returns the serving certificate and its key, after renewing them if necessary.
    public func serving() async throws -> (certificate: PEM, key: PEM) {
        try await directory.certificate("server", try await profile(), of: ca, validity: Self.validity)
    }

    private func profile() async throws -> CertificateProfile {
        .server("corbel", reachedAs: try await externalNames() + ownNames)
    }

    /// Returns the names and addresses in the existing certificate that this start no longer configures. Call this
    /// before ``serving()``, which may replace the certificate.
    func droppedNames() async throws -> [String] {
        let profile = try await profile()
        let kept = Set(profile.dnsNames + profile.addresses)
        // `*.example.com` covers `hub.example.com`.
        return try await directory.names(in: "server").filter { name in
            !kept.contains(name) && !kept.contains("*" + name.drop { $0 != "." })
        }
    }

    /// Warns if names are about to be dropped from the certificate. A host that connects under such a name could no
    /// longer verify the hub.
    public func warnOfDroppedNames(_ logger: Logger) async throws {
        let names = try await droppedNames()
        guard !names.isEmpty else { return }
        // The current certificate keeps them until it is due for renewal.
        logger.warning(
            "the hub's certificate will lose names; if hosts still use them, restart with --tls-san for each",
            metadata: ["names": .array(names.map { .string($0) })])
    }

    /// Writes the kubeconfig with which the administrator reaches the hub.
    public func writeKubeconfig(server url: String) async throws {
        let administrator = CertificateProfile.client("corbel:admin", organizations: [UserInfo.mastersGroup])
        let pair = try await directory.certificate("admin", administrator, of: nextCA ?? ca, validity: Self.validity)
        try await directory.writeKubeconfig(
            Kubeconfig(
                name: "corbel", server: url, caBundle: ca.certificate.bytes + (nextCA?.certificate.bytes ?? []),
                userName: "corbel-admin",
                certificate: pair.certificate.bytes, privateKey: pair.key.bytes))
    }

    /// Replaces both certificates before they expire, until it is cancelled.
    ///
    /// - Parameters:
    ///   - current: The certificate that the server presents now.
    ///   - install: Makes the server present a renewed certificate.
    public func renew(
        _ current: PEM, server url: String, logger: Logger, install: (_ certificate: PEM, _ key: PEM) throws -> Void
    ) async throws {
        var current = current
        while true {
            try await directory.time.sleep(for: Self.checkInterval)
            do {
                let next = try await serving()
                if next.certificate != current {
                    try install(next.certificate, next.key)
                    current = next.certificate
                    logger.notice("renewed the serving certificate")
                }
                try await writeKubeconfig(server: url)
            } catch is CancellationError {
                throw CancellationError()
            } catch {
                logger.warning("cannot renew the hub's certificates; retrying", metadata: ["error": "\(error)"])
            }
        }
    }
}
