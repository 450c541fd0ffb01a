import CorbelAPI

extension StatusError {
    /// The message, with the host's own time if a certificate was rejected. To a clock that has lost the time, for
    /// example because of a flat battery, a good certificate seems expired or not yet valid.
    func message(byClock now: Timestamp) -> String {
        switch connectionFailure {
        case .untrustedServer, .expiredCertificate:
            "\(message); the clock of this host shows \(now): check whether that is correct"
        default: message
        }
    }
}
