import CorbelAPI

extension StatusError {
    /// Returns the message, with the host's time if a certificate was rejected. A wrong clock, as after a flat battery,
    /// makes a valid certificate appear expired or not yet valid.
    func message(byClock now: Timestamp) -> String {
        switch connectionFailure {
        case .untrustedServer, .expiredCertificate:
            "\(message); check the host's clock, which shows \(now)"
        default: message
        }
    }
}
