import Administration
import Components
import CorbelAPI
import Effects
import HTTPServer
import HubStorage
import Logging
import PKI
import ResourceClient
import Synchronization

/// Stores the ``CustomCertificate``, and makes the HTTP server present the one that is stored.
final class CertificateService: Sendable {
    /// How long it takes until other hubs present a new certificate.
    private static let checkInterval = Duration.seconds(10)

    /// The HTTP server's second certificate.
    let presented = NamedCertificate()

    private let client: any ResourceClient
    private let directory: DataDirectory
    private let logger: Logger
    private let installed = Mutex<CustomCertificate?>(nil)

    init(client: any ResourceClient, directory: DataDirectory, logger: Logger) {
        self.client = client
        self.directory = directory
        self.logger = logger
    }

    /// When the custom certificate expires; `nil` if there is none.
    var expiry: Timestamp? { installed.withLock { $0?.leaf.validity.notAfter } }

    /// Follows the Secret until it is cancelled. If that becomes invalid, the last valid certificate stays.
    func run() async throws {
        let purpose = "load the Secret \(CustomCertificate.secretKey.name)"
        try await runPeriodically(to: purpose, every: Self.checkInterval, time: directory.time, logger: logger) {
            try await load()
        }
    }

    func certificates() async throws -> ServingCertificates {
        let own = try await ownCertificate()
        var result = ServingCertificates()
        result.own = Self.summary(of: own, names: own.dnsNames + own.addresses)
        result.custom = installed.withLock { $0 }.map { Self.summary(of: $0.leaf, names: $0.names(besides: own)) }
        return result
    }

    func set(_ certificate: CustomCertificate) async throws {
        let own = try await ownCertificate()
        try certificate.validate(besides: own, at: directory.time.now)
        // A certificate that TLS refuses must not be stored.
        try Self.present(certificate, besides: own, on: NamedCertificate())
        _ = try await client.apply(Unstructured(certificate.secret), by: "corbel-certificate", force: true)
        try await load()
    }

    func reset() async throws {
        if try await client.exists(CustomCertificate.secretKey) { try await client.delete(CustomCertificate.secretKey) }
        try await load()
    }

    private func load() async throws {
        guard let secret = try await client.find(CustomCertificate.secretKey) else {
            presented.remove()
            return installed.withLock { $0 = nil }
        }
        let certificate = try CustomCertificate(Secret(secret))
        guard installed.withLock({ $0?.chain }) != certificate.chain else { return }
        try Self.present(certificate, besides: try await ownCertificate(), on: presented)
        installed.withLock { $0 = certificate }
        logger.notice("presenting a custom certificate", metadata: ["fingerprint": "\(certificate.leaf.fingerprint)"])
    }

    private static func present(
        _ certificate: CustomCertificate, besides own: CertificateInfo, on server: NamedCertificate
    ) throws {
        let leaf = certificate.leaf
        do {
            try server.replace(certificate.chain.bytes, privateKey: certificate.key.bytes) {
                leaf.covers($0) && !own.covers($0)
            }
        } catch {
            throw CustomCertificate.invalid("chain", "TLS cannot use the certificate: \(error)")
        }
    }

    private func ownCertificate() async throws -> CertificateInfo {
        let path = directory.path + "/pki/server.pem"
        do {
            return try CertificateInfo(pem: PEM(bytes: try await directory.files.read(path, limit: 64 << 10)))
        } catch let error as EffectError {
            throw StatusError(.internalError, "cannot read \(path): \(error)")
        }
    }

    private static func summary(of certificate: CertificateInfo, names: [String]) -> CertificateSummary {
        CertificateSummary(with: {
            $0.names = names
            $0.issuer = certificate.issuer.commonName
            $0.notAfter = certificate.validity.notAfter
            $0.fingerprint = certificate.fingerprint
        })
    }
}
