import APIServer
import Accounts
import CorbelAPI
import Digests
import Effects
import ResourceClient
import ResourceStore
import Synchronization

/// Creates the system administrator `admin`, or recovers that user, for whoever has a one-time code.
struct FirstAdministrator: Sendable {
    private final class LastSearch: Sendable {
        /// The result, and the uptime until which it is used.
        let state = Mutex((isNeeded: false, expiry: Duration.zero))
    }

    private static let searchInterval = Duration.seconds(10)
    private static let codeValidity = Duration.seconds(86_400)
    /// 32 characters, without those that look like others.
    private static let alphabet = Array("ABCDEFGHJKLMNPQRSTUVWXYZ23456789")

    let store: IdentityStore
    let passwords: Passwords
    let authorizer: any Authorizer
    /// The expiry time of each code, by the code's digest. Every hub of a store prints its own.
    let codes: PrivateRecords
    private let lastSearch = LastSearch()

    /// Whether no local user who may do everything can sign in.
    func isNeeded() async throws -> Bool {
        for user in try await store.list(User.self, of: .default) where try await isAdministrator(user) { return false }
        return true
    }

    /// As ``isNeeded()``, for anonymous clients: they cause at most one search of all users in ten seconds.
    func wasRecentlyNeeded() async throws -> Bool {
        let first = try await store.find(User.self, User.administratorName, of: .default)
        if let first, try await isAdministrator(first) { return false }
        let now = store.time.uptime
        let recent = lastSearch.state.withLock { state -> Bool? in
            if now < state.expiry { return state.isNeeded }
            state.expiry = now + Self.searchInterval
            return nil
        }
        if let recent { return recent }
        let result = try await isNeeded()
        lastSearch.state.withLock { $0.isNeeded = result }
        return result
    }

    private func isAdministrator(_ user: User) async throws -> Bool {
        guard user.passwordChanged != nil, !user.isDisabled else { return false }
        let identity = try await store.identity(of: user)
        return await authorizer.allows(RequestAttributes(user: identity, verb: "*", resource: GroupResource("*", "*")))
    }

    /// Returns a new code of 80 random bits.
    func createCode() async throws -> IssuedToken {
        let groups = (0..<4).map { _ in String(store.random.bytes(4).map { Self.alphabet[Int($0) % 32] }) }
        let code = IssuedToken(
            name: "", token: groups.joined(separator: "-"), expires: store.time.now + Self.codeValidity)
        try await codes.write(code.expires.rfc3339, as: Self.digest(of: code.token))
        return code
    }

    /// Makes `admin` a system administrator with this password and no second factor, and invalidates all codes.
    ///
    /// - Throws: `unauthorized` if the code is not valid. An `invalid` password leaves the code valid.
    func setUp(code: String, password: String) async throws -> User {
        let refusal = StatusError(
            .unauthorized,
            "the code is wrong, has expired or has been used; `corbel hub setup-code --data-dir DIR` prints a new one")
        try Passwords.validate(password)
        guard let record = try await codes.find(Self.digest(of: code)), !isExpired(record) else { throw refusal }
        let hash = try await passwords.hash(new: password)
        guard try await codes.remove(record) else { throw refusal }
        for other in try await codes.all() { try await codes.remove(other) }
        let user = try await enabledUser()
        // Before the roles are granted, since somebody else may have created this user.
        try await passwords.reset(to: hash, of: user)
        try await passwords.secondFactors.disable(for: user)
        let grant = RoleGrant(role: RoleGrant.tenantAdministrator, to: .user, user.name, in: user.namespace)
        var everywhere = ClusterRoleBinding(name: "corbel:first-administrator")
        everywhere.role = RoleReference(kind: "ClusterRole", name: "cluster-admin")
        everywhere.subjects = [grant.subject]
        for binding in [Unstructured(everywhere), Unstructured(grant.binding)] {
            try await store.delete(binding)
            _ = try await store.client.create(binding, WriteOptions(fieldManager: IdentityStore.manager))
        }
        return user
    }

    func removeExpiredCodes() async throws {
        for record in try await codes.all() where isExpired(record) { try await codes.remove(record) }
    }

    private func enabledUser() async throws -> User {
        var user = User(namespace: TenantName.default.systemNamespace, name: User.administratorName)
        user.isDisabled = false
        _ = try await store.client.apply(Unstructured(user), by: IdentityStore.manager, force: true)
        guard let stored = try await store.find(User.self, user.name, of: .default) else {
            throw StatusError(.conflict, "the User \(user.name) is being deleted; remove its finalizers first")
        }
        return stored
    }

    private func isExpired(_ code: PrivateRecords.Record) -> Bool {
        Timestamp(rfc3339: code.text).map { $0 <= store.time.now } ?? true
    }

    /// Ignores case, hyphens and spaces, since people type the code.
    private static func digest(of code: String) -> String {
        SHA256Digest.hexadecimal(of: Array(String(code.uppercased().filter(alphabet.contains)).utf8))
    }
}
