import CorbelAPI

// Refusing a client that another tenant has would reveal that tenant. So both may have it, and its ID tokens stay with
// the one that had it first.
extension IdentityProvider {
    private static let clientSinceKey = "corbel.dev/client-since"

    /// When the issuer and the client were set, in a form that sorts by time.
    var clientSince: String { annotations[Self.clientSinceKey] ?? "" }

    /// Sets ``clientSince``, whatever the writer of the object has put there.
    mutating func recordClient(replacing old: IdentityProvider?, at now: Timestamp) {
        let same = old?.issuerURL == self.issuerURL && old?.clientID == self.clientID ? old : nil
        json["metadata", "annotations", Self.clientSinceKey] = .string(same?.clientSince ?? now.rfc3339Micro)
    }
}
