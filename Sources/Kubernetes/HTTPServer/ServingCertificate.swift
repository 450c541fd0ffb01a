import NIOSSL
import Synchronization

/// The certificate presented to new connections, and the rest of their TLS configuration.
final class ServingCertificate: Sendable {
    private let context: Mutex<NIOSSLContext>

    init(_ configuration: TLSConfiguration) throws { context = Mutex(try NIOSSLContext(configuration: configuration)) }

    /// Replaces the certificate for new connections.
    func replace(with configuration: TLSConfiguration) throws {
        let next = try NIOSSLContext(configuration: configuration)
        context.withLock { $0 = next }
    }

    var current: NIOSSLContext { context.withLock { $0 } }
}
