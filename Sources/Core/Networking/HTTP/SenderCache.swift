public import Effects
import Synchronization

/// A cache with one sender for each identity, so that connections are reused.
///
/// An identity changes when its certificate is renewed. Only the newest few are kept.
public final class SenderCache: Sendable {
    private static let limit = 8

    private let senders = Mutex<[(identity: SenderIdentity, sender: TLSHTTPSender)]>([])

    public init() {}

    /// Returns the sender for an identity, and creates it if necessary.
    ///
    /// - Throws: `invalid` if a certificate or a key cannot be read.
    public func sender(for identity: SenderIdentity) throws -> TLSHTTPSender {
        try senders.withLock { senders in
            if let known = senders.first(where: { $0.identity == identity }) { return known.sender }
            let sender = try TLSHTTPSender(identity, isPatient: identity.retriesConnections)
            senders = Array(([(identity, sender)] + senders).prefix(Self.limit))
            return sender
        }
    }
}
