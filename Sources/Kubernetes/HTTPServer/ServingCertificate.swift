import NIOSSL
import Synchronization

/// The certificate presented to new connections, and the rest of their TLS configuration.
final class ServingCertificate: Sendable {
    private let context: Mutex<NIOSSLContext>

    init(_ configuration: TLSConfiguration) throws { context = Mutex(try NIOSSLContext(configuration: configuration)) }

    /// Presents another certificate from the next connection on.
    func replace(by configuration: TLSConfiguration) throws {
        let next = try NIOSSLContext(configuration: configuration)
        context.withLock { $0 = next }
    }

    var present: NIOSSLContext { context.withLock { $0 } }
}
