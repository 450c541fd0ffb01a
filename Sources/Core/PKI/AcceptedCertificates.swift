public import APICore
import Synchronization

/// A cache of the identities in accepted certificates, so that signatures are not checked at each request.
///
/// Only verified certificates are cached, and an expired one is verified again.
public final class AcceptedCertificates<Identity: Sendable>: Sendable {
    private struct Entry {
        var identity: Identity
        var validity: CertificateValidity
    }

    private struct State {
        var entries: [[UInt8]: Entry] = [:]
        /// The keys of `entries`, from which one to evict is chosen.
        var keys: [[UInt8]] = []

        mutating func insert(_ entry: Entry, for der: [UInt8], limit: Int) {
            guard entries.updateValue(entry, forKey: der) == nil else { return }
            guard keys.count >= limit else { return keys.append(der) }
            // Hosts take turns, so the oldest entry is the one that is needed next. An arbitrary one goes instead.
            let index = abs(der.hashValue % limit)
            entries[keys[index]] = nil
            keys[index] = der
        }
    }

    private let limit: Int
    private let state = Mutex(State())

    /// - Parameter limit: The maximum number of certificates in the cache, each of which takes about a kilobyte.
    public init(limit: Int = 131_072) {
        precondition(limit > 0, "the cache must have room for a certificate")
        self.limit = limit
    }

    /// Returns the identity of a certificate: the cached one, or the result of `verify`.
    ///
    /// - Throws: The error of `verify`, or `badRequest` if the certificate cannot be read.
    public func identity(
        of der: [UInt8], at now: Timestamp, verify: (CertificateInfo) throws -> Identity
    ) throws -> Identity {
        if let known = state.withLock({ $0.entries[der] }), known.validity.contains(now) { return known.identity }
        let info = try CertificateInfo(der: der)
        let identity = try verify(info)
        state.withLock { $0.insert(Entry(identity: identity, validity: info.validity), for: der, limit: limit) }
        return identity
    }
}
