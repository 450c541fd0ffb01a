public import CorbelAPI
import Synchronization

/// A cache of the identities in accepted certificates, so that signatures are not checked at each request.
///
/// Only verified certificates are cached, and an expired one is verified again.
public final class AcceptedCertificates<Identity: Sendable>: Sendable {
    private struct Entry {
        var identity: Identity
        var validity: CertificateValidity
    }

    private let limit: Int
    private let entries = Mutex<[[UInt8]: Entry]>([:])

    /// - Parameter limit: The maximum number of certificates in the cache, each of which takes about a kilobyte. The
    ///   hosts of a large fleet have to fit: otherwise nearly every lookup would miss.
    public init(limit: Int = 32_768) { self.limit = limit }

    /// Returns the identity of a certificate: the cached one, or the result of `verify`.
    ///
    /// - Throws: The error of `verify`, or `badRequest` if the certificate cannot be read.
    public func identity(
        of der: [UInt8], at now: Timestamp, verify: (CertificateInfo) throws -> Identity
    ) throws -> Identity {
        if let known = entries.withLock({ $0[der] }), known.validity.contains(now) { return known.identity }
        let info = try CertificateInfo(der: der)
        let identity = try verify(info)
        entries.withLock { entries in
            // The cache is rarely full, and clients that are still active are back in it at once.
            if entries.count >= limit { entries.removeAll() }
            entries[der] = Entry(identity: identity, validity: info.validity)
        }
        return identity
    }
}
