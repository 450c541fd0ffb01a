import NIOCore
import NIOSSL
import Synchronization

/// A second certificate of an ``HTTPServer``, for the clients that ask for certain names (SNI, RFC 6066).
///
/// It can be replaced while the server runs. Existing connections keep their certificate.
public final class NamedCertificate: Sendable {
    private struct Choice {
        var certificate: NIOSSLContextConfigurationOverride
        var applies: @Sendable (String) -> Bool
    }

    private let choice = Mutex<Choice?>(nil)

    public init() {}

    /// Presents a chain with its key, both PEM, to new connections for whose server name `applies` returns true.
    ///
    /// - Throws: An error if TLS cannot use them. Nothing changes then.
    public func replace(
        _ chain: [UInt8], privateKey: [UInt8], where applies: @escaping @Sendable (_ name: String) -> Bool
    ) throws {
        let sources = try NIOSSLCertificate.fromPEMBytes(chain).map(NIOSSLCertificateSource.certificate)
        let key = NIOSSLPrivateKeySource.privateKey(try NIOSSLPrivateKey(bytes: privateKey, format: .pem))
        // Otherwise only the handshakes would fail.
        _ = try NIOSSLContext(configuration: .makeServerConfiguration(certificateChain: sources, privateKey: key))
        var certificate = NIOSSLContextConfigurationOverride()
        certificate.certificateChain = sources
        certificate.privateKey = key
        let next = Choice(certificate: certificate, applies: applies)
        choice.withLock { $0 = next }
    }

    /// Presents the server's main certificate for all names.
    public func remove() { choice.withLock { $0 = nil } }

    var isSet: Bool { choice.withLock { $0 != nil } }

    /// Returns a configuration whose handshakes choose between its own certificate and this one.
    func added(to configuration: TLSConfiguration) -> TLSConfiguration {
        var result = configuration
        result.sslContextCallback = { [self] hello, promise in
            guard let name = hello.serverHostname, let current = choice.withLock({ $0 }), current.applies(name) else {
                return promise.succeed(.noChanges)
            }
            promise.succeed(current.certificate)
        }
        return result
    }
}
