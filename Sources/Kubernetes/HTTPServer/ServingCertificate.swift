import NIOSSL
import Synchronization

/// The certificate presented to new connections, and the rest of their TLS configuration.
final class ServingCertificate: Sendable {
    /// Choosing by name suspends a handshake, so a server without a second certificate does not.
    private struct Contexts {
        let fixed: NIOSSLContext
        let choosing: NIOSSLContext?

        init(_ configuration: TLSConfiguration, _ named: NamedCertificate?) throws {
            fixed = try NIOSSLContext(configuration: configuration)
            choosing = try named.map { try NIOSSLContext(configuration: $0.added(to: configuration)) }
        }
    }

    private let named: NamedCertificate?
    private let contexts: Mutex<Contexts>

    init(_ configuration: TLSConfiguration, named: NamedCertificate? = nil) throws {
        self.named = named
        contexts = Mutex(try Contexts(configuration, named))
    }

    /// Replaces the certificate for new connections.
    func replace(with configuration: TLSConfiguration) throws {
        let next = try Contexts(configuration, named)
        contexts.withLock { $0 = next }
    }

    var current: NIOSSLContext {
        let both = contexts.withLock { $0 }
        return named?.isSet == true ? both.choosing ?? both.fixed : both.fixed
    }
}
