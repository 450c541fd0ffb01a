import APIServer
import CorbelAPI
public import Effects
import HTTPServer
public import Logging
import PKI

/// Serves the local UI of a host. See `docs/decisions/local-ui.md`.
public struct LocalUIServer: Sendable {
    public static let defaultPort = 5080

    let host: any LocalHost
    let time: any TimeSource
    let sessions: Sessions
    let audit: AuditLog
    /// Failed sign-ins have their own log, or anybody could push the other entries out.
    let failedSignIns: AuditLog
    private let directory: String
    let files: any FileStore
    private let random: any RandomSource
    private let logger: Logger

    /// - Parameter directory: Where the certificate and the audit log are kept.
    public init(
        host: any LocalHost, directory: String, files: any FileStore, time: any TimeSource, random: any RandomSource,
        logger: Logger
    ) {
        self.host = host
        self.directory = directory
        self.files = files
        self.time = time
        self.random = random
        self.logger = logger
        sessions = Sessions(host: host, files: files, time: time, random: random)
        audit = AuditLog(path: directory + "/audit.log", files: files, time: time, logger: logger)
        failedSignIns = AuditLog(path: directory + "/failed-sign-ins.log", files: files, time: time, logger: logger)
    }

    /// Serves until it is cancelled.
    ///
    /// - Parameter onListening: Receives the SHA-256 of the certificate, in hexadecimal.
    public func run(on address: String, port: Int, onListening: @escaping @Sendable (String) -> Void) async throws {
        await sessions.load()
        let (certificate, key) = try await identity()
        let fingerprint = try CertificateInfo(pem: certificate).fingerprint
        var configuration = HTTPServer.Configuration(
            host: address, port: port, certificate: certificate.bytes, privateKey: key.bytes, clientCAs: [],
            bodyLimit: 2 << 20)
        configuration.memoryBudget = 32 << 20
        configuration.connectionLimit = 128
        let handler = LocalHandler(server: self, sections: LocalSection.sections(with: host.localHub))
        let server = try HTTPServer(configuration, handler: handler, authenticator: handler, logger: logger) { _ in
            onListening(fingerprint)
        }
        try await server.run()
    }

    /// Returns the certificate and its key, and creates them if they are missing or damaged.
    private func identity() async throws -> (certificate: PEM, key: PEM) {
        let (certificatePath, keyPath) = (directory + "/server.pem", directory + "/server.key")
        let savedCertificate = PEM(bytes: (try? await files.read(certificatePath, limit: 64 << 10)) ?? [])
        let savedKey = PEM(bytes: (try? await files.read(keyPath, limit: 64 << 10)) ?? [])
        if let info = try? CertificateInfo(pem: savedCertificate),
            (try? PrivateKey(pem: savedKey).publicKeyDigest) == info.publicKeyDigest
        {
            return (savedCertificate, savedKey)
        }
        let (certificate, key) = try newIdentity(of: await host.status().host)
        do {
            try await files.makeDirectory(directory, mode: 0o700)
            try await files.writeDurably(keyPath, key.bytes, mode: 0o600)
            try await files.writeDurably(certificatePath, certificate.bytes, mode: 0o644)
        } catch {
            logger.warning("cannot save the certificate of the local UI", metadata: ["error": "\(error)"])
        }
        return (certificate, key)
    }

    /// Users trust the certificate by its fingerprint. It is valid from 2020 to 2049, whatever the host's clock says.
    private func newIdentity(of host: EdgeHost) throws -> (certificate: PEM, key: PEM) {
        let (start, validity) = (Timestamp(seconds: 1_577_836_800), Duration.seconds(10_950 * 86_400))
        let ca = try CertificateAuthority.selfSigned(
            commonName: "Corbel local UI", now: start, validity: validity, random: random)
        let profile = CertificateProfile.server(host.name, reachedAs: [host.name, host.address ?? host.name])
        let issued = try ca.issue(profile, now: start, validity: validity, random: random)
        return (issued.certificate, try issued.privateKey.pem)
    }
}
