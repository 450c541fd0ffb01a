public import CorbelAPI

extension RegistrationToken {
    /// Whether more hosts may register with a token, and why not.
    public enum State: String, Sendable {
        case valid = "Valid"
        case usedUp = "Used up"
        case expired = "Expired"
        case revoked = "Revoked"
    }

    public func state(at now: Timestamp) -> State {
        if self.isRevoked { return .revoked }
        guard let expires = self.expires, now < expires else { return .expired }
        return self.uses < self.maxUses ?? .max ? .valid : .usedUp
    }
}
