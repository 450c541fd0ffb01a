import APIServer
import Effects
import KubeClient
import Logging
import PKI

/// The certificates that identify the hub to its clients, and its administrator to the hub. The hub's own
/// authority issues both.
///
/// Both are valid for a year, and are replaced when a third of that is left: at a start, or while the hub serves.
struct HubIdentity: Sendable {
    private static let validity = Duration.seconds(365 * 86_400)
    /// How often the certificates are checked.
    private static let lookInterval = Duration.seconds(3600)

    let directory: DataDirectory
    let authority: CertificateAuthority
    /// The names and addresses under which this machine, and other hubs of the same store, reach the hub.
    let ownNames: [String]
    /// The names and addresses under which other machines reach the hub, as configured for this start.
    let alternativeNames: [String]

    /// Returns the names and addresses under which other machines reach the hub. If none are configured for this
    /// start, those of an earlier one still apply: without them, every host would lose the hub when the
    /// certificate is renewed.
    func otherNames() async throws -> [String] {
        guard alternativeNames.isEmpty else { return alternativeNames }
        return try await directory.names(in: "server").filter { !ownNames.contains($0) }
    }

    /// Returns the server's own certificate and its key.
    func serving() async throws -> (certificate: PEM, key: PEM) {
        try await directory.certificate("server", try await profile(), of: authority, validity: Self.validity)
    }

    private func profile() async throws -> CertificateProfile {
        .server("corbel", reachedAs: try await otherNames() + ownNames)
    }

    /// Returns the names and addresses in the existing certificate that this start no longer configures. Call this
    /// before ``serving()``, which may replace the certificate.
    func droppedNames() async throws -> [String] {
        let profile = try await profile()
        let kept = Set(profile.dnsNames + profile.addresses)
        // `*.example.com` also stands for `hub.example.com`.
        return try await directory.names(in: "server").filter { name in
            !kept.contains(name) && !kept.contains("*" + name.drop { $0 != "." })
        }
    }

    /// Warns if hosts may lose the hub: each of them knows it by a single name, and checks that its certificate has
    /// that name.
    func warnOfDroppedNames(_ logger: Logger) async throws {
        let names = try await droppedNames()
        guard !names.isEmpty else { return }
        // The present certificate may still have them, until it is due for renewal.
        let loss = "the hub's certificate will no longer contain \(names.joined(separator: ", "))"
        let options = names.map { "--tls-san \($0)" }.joined(separator: " ")
        logger.warning("\(loss): if hosts still connect there, restart the hub with \(options) too")
    }

    /// Writes the kubeconfig with which the administrator reaches the hub.
    func writeKubeconfig(server url: String) async throws {
        let administrator = CertificateProfile.client("corbel:admin", organizations: [UserInfo.mastersGroup])
        let pair = try await directory.certificate("admin", administrator, of: authority, validity: Self.validity)
        try await directory.writeKubeconfig(
            Kubeconfig(
                name: "corbel", server: url, authority: authority.certificate.bytes, userName: "corbel-admin",
                certificate: pair.certificate.bytes, privateKey: pair.key.bytes))
    }

    /// Replaces both certificates before they expire, until it is cancelled.
    ///
    /// - Parameters:
    ///   - shown: The certificate that clients currently see.
    ///   - show: A closure that presents the next one to clients.
    func renew(
        _ shown: PEM, server url: String, logger: Logger, show: (_ certificate: PEM, _ key: PEM) throws -> Void
    ) async throws {
        var shown = shown
        while true {
            try await directory.time.sleep(for: Self.lookInterval)
            do {
                let next = try await serving()
                if next.certificate != shown {
                    try show(next.certificate, next.key)
                    shown = next.certificate
                    logger.notice("the hub now serves with its renewed certificate")
                }
                try await writeKubeconfig(server: url)
            } catch is CancellationError {
                throw CancellationError()
            } catch {
                logger.warning(
                    "cannot renew the hub's certificates, retrying in an hour: \(error)")
            }
        }
    }
}
