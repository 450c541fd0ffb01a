import APICore
import AsyncHTTPClient
import Glibc
import NIOCore
import NIOSSL

extension StatusError.ConnectionFailure {
    /// Classifies an error of the underlying libraries.
    init(diagnosing error: any Error) {
        switch error {
        case let error as IOError where error.errnoCode == ECONNREFUSED: self = .refused
        case let error as HTTPClientError where error == .connectTimeout: self = .timedOut
        case let error as HTTPClientError where error == .remoteConnectionClosed: self = .closed
        case let error as NIOSSLExtraError where error == .failedToValidateHostname: self = .untrustedServer
        case NIOSSLError.unableToValidateCertificate: self = .untrustedServer
        case NIOSSLError.handshakeFailed(let error): self.init(tls: error)
        case let error as BoringSSLError: self.init(tls: error)
        case let error as NIOSSLError: self = .tls("\(error)")
        default: self.init(connecting: "\(error)")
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

    /// The types of SwiftNIO's errors for name lookups and connection attempts belong to its socket module, so only
    /// their text is examined.
    private init(connecting text: String) {
        if text.contains("UnknownHost") {
            self = .unknownHost
        } else if text.contains("Connection refused") {
            self = .refused
        } else {
            self = .other(text)
        }
    }
}
