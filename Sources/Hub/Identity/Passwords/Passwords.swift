import Accounts
import CorbelAPI
import Effects
import PKI
import ResourceStore

/// Checks and sets the passwords of local users.
struct Passwords: Sendable {
    /// The same whatever was wrong, so that it reveals no user and no tenant.
    static let refusal = StatusError(
        .unauthorized,
        "the user name or the password is wrong, or the user is disabled or locked out; a lockout ends after "
            + "\(User.lockoutDuration.components.seconds / 60) minutes")

    let store: IdentityStore
    let credentials: Credentials
    let hasher: PasswordHasher

    var secondFactors: SecondFactors { SecondFactors(store: store) }

    /// Starts a session.
    ///
    /// - Parameter newKey: The key of the second factor, for a user who needs one and has none yet.
    /// - Throws: ``refusal``, after the same time whatever was wrong. After the right password, `invalid` for the field
    ///   `code` if that is missing or wrong. A wrong one counts toward a lockout too.
    func signIn(
        _ name: String, of tenant: TenantName, password: String, code: String, newKey: String,
        from origin: Credentials.Origin
    ) async throws -> IssuedToken {
        let user = try await store.find(User.self, name, of: tenant)
        let hash = try await storedHash(of: user)
        guard try await check(password, hash, of: user), let user else { throw Self.refusal }
        // Clients send the password alone to learn whether they need a code, which guesses nothing.
        if code.isEmpty {
            try await store.changeStatus(of: user) { user in
                user.uncountAttempt()
                return true
            }
        }
        if try await secondFactors.isMissing(for: user) {
            guard !newKey.isEmpty else { throw StatusError(proposingSecondFactor: secondFactors.proposeKey()) }
            // They began without a code, and would otherwise be valid again.
            try await credentials.delete(Session.self, of: user)
            try await secondFactors.enable(key: newKey, code: code, for: user)
        } else {
            try await secondFactors.require(code, of: user)
        }
        let session = try await credentials.startSession(of: user, from: origin)
        // A concurrent change of the password may have ended the user's sessions before this one existed.
        guard try await storedHash(of: user) == hash else {
            try await store.delete(Session(namespace: user.namespace, name: session.name))
            throw Self.refusal
        }
        try await store.changeStatus(of: user) { user in
            user.liftLockout()
            user.lastSignIn = store.time.now
            return true
        }
        return session
    }

    /// Returns whether this is the user's password. The attempt counts toward a lockout.
    func isPassword(_ password: String, of user: User) async throws -> Bool {
        try await check(password, try await storedHash(of: user), of: user)
    }

    /// Returns the hash of a new password.
    ///
    /// - Throws: `invalid` if the password is too short or too long.
    func hash(new password: String) async throws -> PasswordHash {
        try Self.validate(password)
        return try await hasher.hash(password, salt: store.random.bytes(16))
    }

    static func validate(_ password: String) throws {
        if let problem = AccountAPI.problem(ofPassword: password) { throw StatusError(problem) }
    }

    /// Sets a password, lifts a lockout, and ends the user's sessions other than the one named `kept`.
    func set(_ hash: PasswordHash, of user: User, keepingSession kept: String?) async throws {
        try await store.hashes.write(hash.text, as: user.uid)
        try await credentials.delete(Session.self, of: user, except: kept)
        try await store.changeStatus(of: user) { user in
            user.liftLockout()
            user.passwordChanged = store.time.now
            return true
        }
    }

    /// Sets a password without the old one. Whoever knew that one may have created API keys, so they are revoked.
    func reset(to hash: PasswordHash, of user: User) async throws {
        try await set(hash, of: user, keepingSession: nil)
        try await credentials.delete(APIKey.self, of: user)
    }

    /// Reads the store for an unknown user too, to take the same time.
    private func storedHash(of user: User?) async throws -> String? {
        try await store.hashes.find(user?.uid ?? "unknown")?.text
    }

    private func check(_ password: String, _ hash: String?, of user: User?) async throws -> Bool {
        try await hasher.matches(password, hash.flatMap(PasswordHash.init(text:))) {
            guard let user else { return false }
            return try await store.changeStatus(of: user) { $0.countAttempt(at: store.time.now) }
        }
    }
}

extension StatusError {
    /// Creates the error for a parameter of a request.
    init(_ problem: FieldError) {
        let cause = Cause(reason: problem.reason.rawValue, message: problem.detail, field: problem.field)
        self.init(.invalid, "\(problem.field): \(problem.detail)", causes: [cause])
    }
}
