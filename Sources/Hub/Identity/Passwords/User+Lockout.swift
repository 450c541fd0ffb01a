import CorbelAPI

extension User {
    /// The number of wrong passwords in a row that lock a user out.
    static let attemptLimit = 5
    static let lockoutDuration = Duration.seconds(900)

    /// Counts an attempt as failed. This is stored before its result is known, so that concurrent attempts, at any
    /// number of hubs, cannot exceed the limit.
    ///
    /// - Returns: Whether the user may make the attempt.
    mutating func countAttempt(at now: Timestamp) -> Bool {
        guard !self.isDisabled, !isLocked(at: now) else { return false }
        let attempts = self.failedAttempts + 1
        self.failedAttempts = attempts < Self.attemptLimit ? attempts : 0
        self.lockedUntil = attempts < Self.attemptLimit ? nil : now + Self.lockoutDuration
        return true
    }

    /// Takes back one counted attempt, and a lockout that would not have begun without it.
    mutating func uncountAttempt() {
        self.failedAttempts = self.lockedUntil == nil ? max(self.failedAttempts - 1, 0) : Self.attemptLimit - 1
        self.lockedUntil = nil
    }

    mutating func liftLockout() {
        self.failedAttempts = 0
        self.lockedUntil = nil
    }
}
