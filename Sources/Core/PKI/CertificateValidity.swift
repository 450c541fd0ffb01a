public import APICore

/// The period in which a certificate is valid, both ends included (RFC 5280, 4.1.2.5).
public struct CertificateValidity: Sendable, Hashable {
    public var notBefore: Timestamp
    public var notAfter: Timestamp

    public init(notBefore: Timestamp, notAfter: Timestamp) {
        self.notBefore = notBefore
        self.notAfter = notAfter
    }

    public var lifetime: Duration { notAfter - notBefore }

    /// The time from which the holder requests the next certificate. A third of the lifetime is left then, for
    /// further attempts.
    public var renewalTime: Timestamp { notAfter - lifetime / 3 }

    public func contains(_ moment: Timestamp) -> Bool { notBefore <= moment && moment <= notAfter }

    public func isDueForRenewal(at now: Timestamp) -> Bool { now > renewalTime }
}
