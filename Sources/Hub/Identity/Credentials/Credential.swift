import Accounts
import CorbelAPI

/// What an APIKey and a Session have in common.
protocol Credential: TypedResource {
    static var credentialKind: CredentialID.Kind { get }

    /// The name of the user without the tenant's prefix, and the UID of a local user.
    var holder: (name: String, uid: String) { get }
    /// The time from which the token is refused, unless it is used before.
    var end: Timestamp? { get }
    var lastUse: Timestamp? { get set }
}

extension Credential {
    func hasEnded(at now: Timestamp) -> Bool { end.map { $0 <= now } ?? true }
}

extension APIKey: Credential {
    static var credentialKind: CredentialID.Kind { .apiKey }

    var holder: (name: String, uid: String) { (self.user, self.userUID) }
    var end: Timestamp? { self.expires }
    var lastUse: Timestamp? {
        get { self.lastUsed }
        set { self.lastUsed = newValue }
    }
}

extension Session: Credential {
    static var credentialKind: CredentialID.Kind { .session }

    var holder: (name: String, uid: String) { (self.user, self.userUID) }
    var end: Timestamp? {
        guard let expires = self.expires, let active = self.lastUsed ?? creationTimestamp else { return nil }
        return self.cluster.isEmpty ? min(expires, active + Self.idleTimeout) : expires
    }
    var lastUse: Timestamp? {
        get { self.lastUsed }
        set { self.lastUsed = newValue }
    }
}
