import CorbelAPI
import Effects
import PKI
import ResourceClient
import ResourceStore

/// The TOTP keys of local users. A user's record is the key, a space, and the time step of the last accepted code.
struct SecondFactors: Sendable {
    let store: IdentityStore

    /// Reads the record, and not the User's status, which the API can write.
    func isEnabled(for user: User) async throws -> Bool { try await store.secondFactors.find(user.uid) != nil }

    /// Whether the user's tenant requires a second factor, and the user has none.
    func isMissing(for user: User) async throws -> Bool {
        let tenant = try await store.client.find(Tenant.self, name: user.tenant.rawValue)
        return tenant?.requiresSecondFactor == true ? try await !isEnabled(for: user) : false
    }

    /// Returns a new key. The hub stores it only when it comes back with a code.
    func proposeKey() -> String { OneTimePassword.key(from: store.random.bytes(OneTimePassword.keyLength)) }

    /// - Throws: `invalid` if the user has a second factor, and this is not its code.
    func require(_ code: String, of user: User) async throws {
        if try await redeem(code, of: user) { return }
        throw StatusError(
            code.isEmpty
                ? FieldError(.required, "code", "enter the one-time code that your authenticator app shows")
                : FieldError(.invalid, "code", "is wrong or has been used; enter the next one that your app shows"))
    }

    /// A code works once, at any number of hubs.
    private func redeem(_ code: String, of user: User) async throws -> Bool {
        guard let record = try await store.secondFactors.find(user.uid) else { return true }
        let parts = record.text.split(separator: " ").map(String.init)
        guard parts.count == 2, let last = Int64(parts[1]),
            let step = OneTimePassword(key: parts[0])?.step(of: code, at: store.time.now), step > last
        else { return false }
        return try await store.secondFactors.replace(record, with: "\(parts[0]) \(step)")
    }

    /// - Parameter code: Proves that the user's app has the key.
    func enable(key: String, code: String, for user: User) async throws {
        guard let generator = OneTimePassword(key: key) else {
            throw StatusError(FieldError(.invalid, "key", "must be \(OneTimePassword.keyLength) characters of Base32"))
        }
        guard let step = generator.step(of: code, at: store.time.now) else {
            let detail = "is not the current code of this key; the hub's clock shows \(store.time.now.rfc3339)"
            throw StatusError(FieldError(.invalid, "code", detail))
        }
        try await store.secondFactors.write("\(key) \(step)", as: user.uid)
        try await show(isEnabled: true, in: user)
    }

    func disable(for user: User) async throws {
        while let record = try await store.secondFactors.find(user.uid) { try await store.secondFactors.remove(record) }
        try await show(isEnabled: false, in: user)
    }

    private func show(isEnabled: Bool, in user: User) async throws {
        try await store.changeStatus(of: user) { user in
            user.hasSecondFactor = isEnabled
            user.liftLockout()
            return true
        }
    }
}
