import APIServer
import Accounts
import CorbelAPI
import Effects
import ResourceClient
import ResourceStore

/// Issues, authenticates and removes API keys and sessions.
struct Credentials: Sendable {
    /// Where a sign-in comes from.
    struct Origin: Sendable {
        var source: String
        var userAgent: String
    }

    /// The maximum number of API keys of a user, and of sessions.
    static let limit = 50
    /// How often the use of a token is written to the store at most.
    private static let useInterval = Duration.seconds(300)
    /// How long an expired API key stays listed, so that its user can see why it is refused.
    private static let expiredKeyRetention = Duration.seconds(7 * 86_400)
    private static let refusal = StatusError(
        .unauthorized, "the API key or session is unknown, has ended or belongs to a disabled user")

    let store: IdentityStore
    let providers: IdentityProviders

    // MARK: Issuing

    func createKey(of user: User, purpose: String, validity: Duration) async throws -> IssuedToken {
        guard try await list(APIKey.self, of: (user.name, user.uid), in: user.tenant).count < Self.limit else {
            throw StatusError(.conflict, "\(user.name) has reached the limit of \(Self.limit) API keys; revoke one")
        }
        var key = APIKey(namespace: user.namespace, name: "")
        key.user = user.name
        key.userUID = user.uid
        key.purpose = purpose
        key.expires = store.time.now + validity
        key.ownerReferences = [OwnerReference(to: user, isController: false)]
        return try await issue(key, until: store.time.now + validity)
    }

    func startSession(of user: User, from origin: Origin) async throws -> IssuedToken {
        var session = Session(namespace: user.namespace, name: "")
        session.user = user.name
        session.userUID = user.uid
        session.ownerReferences = [OwnerReference(to: user, isController: false)]
        return try await start(session, from: origin)
    }

    /// Starts a session for the kubeconfig of one cluster, for the user of another session.
    func startSession(
        like parent: Session, cluster: String, isReadOnly: Bool, validity: Duration, from origin: Origin
    ) async throws -> IssuedToken {
        var session = Session(namespace: parent.namespace, name: "")
        session.spec = parent.spec
        session.ownerReferences = parent.ownerReferences
        session.cluster = cluster
        session.isReadOnly = isReadOnly
        // Only a new sign-in shows that an identity provider still has the user.
        let remainder = parent.issuer.isEmpty ? validity : (parent.expires ?? store.time.now) - store.time.now
        return try await start(session, from: origin, lifetime: min(validity, remainder))
    }

    /// Completes and stores a session that names its user. Ends that user's oldest sessions beyond the limit.
    func start(
        _ session: Session, from origin: Origin, lifetime: Duration = Session.lifetime
    ) async throws -> IssuedToken {
        let others = try await list(Session.self, of: session.holder, in: session.tenant)
        let newestFirst = others.sorted {
            ($0.expires ?? Timestamp(seconds: 0)) > ($1.expires ?? Timestamp(seconds: 0))
        }
        for oldest in newestFirst.dropFirst(Self.limit - 1) { try await store.delete(oldest) }
        let expiry = store.time.now + lifetime
        var session = session
        session.source = origin.source
        session.userAgent = String(repairing: origin.userAgent.utf8.prefix(200))
        session.expires = expiry
        return try await issue(session, until: expiry)
    }

    private func issue<Kind: Credential>(_ object: Kind, until expiry: Timestamp) async throws -> IssuedToken {
        let token = BearerToken(Kind.credentialKind, of: object.tenant, random: store.random)
        var object = object
        object.name = token.id.name
        let created = try await store.client.create(object, by: IdentityStore.manager)
        try await store.hashes.write(Self.digest(of: token, for: created), as: created.uid)
        return IssuedToken(name: created.name, token: token.text, expires: expiry)
    }

    /// A hub of 0.1.0 that shares the store would take a cluster's token for a whole session, if it could verify it.
    private static func digest(of token: BearerToken, for object: any Credential) -> String {
        ((object as? Session)?.cluster.isEmpty == false ? "cluster:" : "") + token.digest
    }

    // MARK: Authenticating

    /// Returns the user of a token, and records its use.
    ///
    /// - Throws: `unauthorized` if the token is not valid.
    func user(of token: BearerToken) async throws -> UserInfo {
        guard let object = try await find(token.id, of: token.tenant),
            try await store.hashes.find(object.uid)?.text == Self.digest(of: token, for: object),
            let user = try await user(of: object)
        else { throw Self.refusal }
        await recordUse(of: object)
        return user
    }

    /// Returns whether the credential with which a user was authenticated still stands for that user and those groups.
    func isCurrent(_ user: UserInfo) async throws -> Bool {
        guard let id = CredentialID(extra: user.extra),
            let object = try await find(id, of: TenantName(ofUser: user.name))
        else { return false }
        return try await self.user(of: object) == user
    }

    private func find(_ id: CredentialID, of tenant: TenantName) async throws -> (any Credential)? {
        switch id.kind {
        case .apiKey: return try await store.find(APIKey.self, id.name, of: tenant)
        case .session: return try await store.find(Session.self, id.name, of: tenant)
        }
    }

    private func user<Kind: Credential>(of object: Kind) async throws -> UserInfo? {
        guard !object.hasEnded(at: store.time.now) else { return nil }
        var identity: UserInfo?
        if let session = object as? Session, !session.issuer.isEmpty {
            identity = try await providers.user(of: session)
        } else if let user = try await store.find(User.self, object.holder.name, of: object.tenant),
            user.uid == object.holder.uid, !user.isDisabled
        {
            if object is Session, try await SecondFactors(store: store).isMissing(for: user) {
                // It would be valid again if the tenant dropped the requirement. `removeExpired` tries again.
                _ = try? await store.delete(object)
                return nil
            }
            identity = try await store.identity(of: user)
        }
        identity?.extra = [CredentialID.extraKey: [CredentialID(Kind.credentialKind, name: object.name).description]]
        if let session = object as? Session, !session.cluster.isEmpty {
            identity?.scope = AccountAPI.clusterPrefix + session.cluster
            identity?.isReadOnly = session.isReadOnly
        }
        return identity
    }

    private func recordUse(of object: some Credential) async {
        let now = store.time.now
        if let last = object.lastUse, now - last < Self.useInterval { return }
        var object = object
        object.lastUse = now
        // A request must not fail because of this write. The next one tries again.
        _ = try? await store.client.updateStatus(object, by: IdentityStore.manager)
    }

    // MARK: Listing and removing

    func list<Kind: Credential>(
        _: Kind.Type, of holder: (name: String, uid: String), in tenant: TenantName
    ) async throws -> [Kind] {
        try await store.list(Kind.self, of: tenant).filter { $0.holder == holder }
    }

    /// Deletes the API keys or the sessions of a user, except for the one named `kept`.
    func delete<Kind: Credential>(_: Kind.Type, of user: User, except kept: String? = nil) async throws {
        for object in try await list(Kind.self, of: (user.name, user.uid), in: user.tenant) where object.name != kept {
            try await store.delete(object)
        }
    }

    /// Removes what has expired, the sessions that lack a required second factor, and the hashes of objects that are
    /// gone.
    func removeExpired() async throws {
        // An object is stored before its hash, so reading in the other order finds the object of every hash in use.
        let hashes = try await store.hashes.all()
        let factors = try await store.secondFactors.all()
        let sessions = try await store.client.list(Session.self)
        let keys = try await store.client.list(APIKey.self)
        let users = try await store.client.list(User.self)
        let uids = Set(sessions.map(\.uid) + keys.map(\.uid) + users.map(\.uid))
        let now = store.time.now
        for hash in hashes where !uids.contains(hash.name) { try await store.hashes.remove(hash) }
        for factor in factors where !uids.contains(factor.name) { try await store.secondFactors.remove(factor) }
        for session in sessions where session.hasEnded(at: now) { try await store.delete(session) }
        let signedIn = Set(sessions.map(\.holder.uid))
        for user in users where signedIn.contains(user.uid) {
            if try await SecondFactors(store: store).isMissing(for: user) { try await delete(Session.self, of: user) }
        }
        for key in keys where key.hasEnded(at: now - Self.expiredKeyRetention) { try await store.delete(key) }
    }
}
