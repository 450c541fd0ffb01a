import APICore
import AsyncHTTPClient
import Glibc
import NIOCore
import NIOPosix
import NIOSSL

extension StatusError.ConnectionFailure {
    /// Classifies an error of the underlying libraries.
    init(diagnosing error: any Error) {
        switch error {
        case let error as IOError where error.errnoCode == ECONNREFUSED: self = .refused
        case let error as IOError: self = .other(error.systemMessage)
        case let error as NIOConnectionError: self.init(connecting: error)
        case is SocketAddressError.UnknownHost: self = .unknownHost
        case let error as HTTPClientError where error == .connectTimeout: self = .timedOut
        case let error as HTTPClientError where error == .remoteConnectionClosed: self = .closed
        case let error as NIOSSLExtraError where error == .failedToValidateHostname: self = .untrustedServer
        case NIOSSLError.unableToValidateCertificate: self = .untrustedServer
        case NIOSSLError.handshakeFailed(let error): self.init(tls: error)
        case let error as BoringSSLError: self.init(tls: error)
        case let error as NIOSSLError: self = .tls("\(error)")
        default: self = .other("\(error)")
        }
    }

    /// BoringSSL's errors differ only in their text, such as
    /// `error:1000007d:SSL routines:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED at handshake.cc:320`.
    private init(tls error: BoringSSLError) {
        guard case .sslError(let stack) = error, let first = stack.first else {
            self = .tls("\(error)")
            return
        }
        let text = "\(first)"
        let reason = text.firstRange(of: "OPENSSL_internal:").map { text[$0.upperBound...].prefix { $0 != " " } }
        switch reason {
        case "CERTIFICATE_VERIFY_FAILED": self = .untrustedServer
        case "SSLV3_ALERT_CERTIFICATE_EXPIRED": self = .expiredCertificate
        default: self = .tls(reason.map(String.init) ?? text)
        }
    }

    /// A name can have several addresses. One that refuses says more than one to which there is no route.
    private init(connecting error: NIOConnectionError) {
        let causes = error.connectionErrors.map { Self(diagnosing: $0.error) }
        self = causes.contains(.refused) ? .refused : causes.first ?? .unknownHost
    }

    /// Completes the sentence "The server cannot be reached: ...".
    var reason: String {
        switch self {
        case .refused: "nothing is listening there"
        case .timedOut: "it has not accepted the connection in time"
        case .unknownHost: "its name cannot be resolved"
        case .untrustedServer: "its certificate has expired, is for another name, or is not from a trusted CA"
        case .expiredCertificate: "it rejects the client certificate, which has expired"
        case .closed: "it closed the connection without responding"
        case .tls(let text): "the TLS handshake failed: \(text)"
        case .other(let text): text
        }
    }
}
