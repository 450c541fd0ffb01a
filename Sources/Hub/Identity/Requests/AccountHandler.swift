import APIServer
import Accounts
import CorbelAPI
import Effects
import PKI

/// Serves `AccountAPI`. Users need no role for their own password, API keys and sessions.
struct AccountHandler: RequestHandler {
    let signIns: SignIns
    let escalation: EscalationCheck

    private var passwords: Passwords { signIns.passwords }
    private var credentials: Credentials { passwords.credentials }
    private var store: IdentityStore { credentials.store }

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            let request = try AccountRequest(request)
            if let response = try await signIns.respond(to: request) { return response }
            guard !request.user.isAnonymous else { throw StatusError(.unauthorized, "sign in first") }
            return .document(APIResponse.Document(body: try await respond(to: request).encoded))
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private func respond(to request: AccountRequest) async throws -> JSONValue {
        switch (request.method, request.resource) {
        case ("POST", "setupcodes"): return try await createSetupCode(request).json
        case ("POST", "apikeys"): return try await createKey(request).json
        case ("POST", "clustertokens"): return try await createClusterToken(request).json
        case ("GET", "apikeys"): return try await list(APIKey.self, request)
        case ("GET", "sessions"): return try await list(Session.self, request)
        case ("GET", "secondfactors"): return try await secondFactor(request)
        case ("PUT", "secondfactors"): try await enableSecondFactor(request)
        case ("DELETE", "secondfactors"): try await disableSecondFactor(request)
        case ("PUT", "passwords"): try await setPassword(request)
        case ("DELETE", "lockouts"): try await unlock(request)
        case ("DELETE", "apikeys"): try await delete(APIKey.self, request)
        case ("DELETE", "sessions"): try await delete(Session.self, request)
        default: throw AccountRequest.noSuchPath
        }
        return [:]
    }

    private func createSetupCode(_ request: AccountRequest) async throws -> IssuedToken {
        guard request.user.groups.contains(UserInfo.mastersGroup) else {
            throw StatusError(.forbidden, "a setup code needs the credentials in the hub's data directory")
        }
        return try await signIns.administrator.createCode()
    }

    // MARK: Passwords

    private func setPassword(_ request: AccountRequest) async throws {
        guard let own = try await ownUser(request), own.name == request.name else {
            guard request["current"].isEmpty else {
                throw StatusError(FieldError(.forbidden, "current", "applies only to a local user's own password"))
            }
            let user = try await otherUser(request.name, request, needs: "update", User.self)
            return try await passwords.reset(to: try await passwords.hash(new: request["password"]), of: user)
        }
        try Passwords.validate(request["password"])
        try await requirePassword(of: own, request)
        let hash = try await passwords.hash(new: request["password"])
        try await passwords.set(hash, of: own, keepingSession: request.session)
    }

    private func requirePassword(of own: User, _ request: AccountRequest) async throws {
        try signIns.limitRate(of: request)
        guard try await passwords.isPassword(request["current"], of: own) else {
            throw StatusError(FieldError(.invalid, "current", "is not your password, or you are locked out"))
        }
    }

    private func unlock(_ request: AccountRequest) async throws {
        let user = try await otherUser(request.name, request, needs: "update", User.self)
        let isLifted = try await store.changeStatus(of: user) { user in
            user.liftLockout()
            return true
        }
        guard isLifted else { throw StatusError(.conflict, "the User \(user.name) keeps changing; try again") }
    }

    // MARK: Second factors

    private func secondFactor(_ request: AccountRequest) async throws -> JSONValue {
        if try await passwords.secondFactors.isEnabled(for: try await namedCaller(request)) { return [:] }
        return ["key": .string(passwords.secondFactors.proposeKey())]
    }

    private func enableSecondFactor(_ request: AccountRequest) async throws {
        let own = try await namedCaller(request)
        try await requirePassword(of: own, request)
        guard try await !passwords.secondFactors.isEnabled(for: own) else {
            throw StatusError(.conflict, "you have a second factor already; remove it first")
        }
        try await passwords.secondFactors.enable(key: request["key"], code: request["code"], for: own)
        try await credentials.delete(Session.self, of: own, except: request.session)
    }

    private func disableSecondFactor(_ request: AccountRequest) async throws {
        guard let own = try await ownUser(request), own.name == request.name else {
            let user = try await otherUser(request.name, request, needs: "update", User.self)
            try await passwords.secondFactors.disable(for: user)
            // The lost device may be signed in.
            return try await credentials.delete(Session.self, of: user)
        }
        try await requirePassword(of: own, request)
        try await passwords.secondFactors.require(request["code"], of: own)
        try await passwords.secondFactors.disable(for: own)
    }

    private func namedCaller(_ request: AccountRequest) async throws -> User {
        guard let own = try await ownUser(request), own.name == request.name else {
            throw StatusError(.forbidden, "only local users can add a second factor, and only for themselves")
        }
        return own
    }

    // MARK: API keys and sessions

    private func createKey(_ request: AccountRequest) async throws -> IssuedToken {
        // Otherwise a stolen key would survive its expiry and its revocation.
        guard request.credential?.kind != .apiKey else {
            throw StatusError(.forbidden, "an API key cannot create API keys; sign in with `corbel login`")
        }
        let validity = Duration.seconds(request.body["validity"]?.intValue ?? 0)
        guard validity > .zero, validity <= APIKey.longestValidity else {
            throw StatusError(FieldError(.invalid, "validity", "must be between one second and 365 days"))
        }
        let name = request["user"]
        if let own = try await ownUser(request), name.isEmpty || name == own.name {
            return try await credentials.createKey(of: own, purpose: request["purpose"], validity: validity)
        }
        guard !name.isEmpty else {
            let detail = "must name a local user of the tenant, since \"\(request.user.name)\" is not one"
            throw StatusError(FieldError(.required, "user", detail))
        }
        let user = try await otherUser(name, request, needs: "create", APIKey.self)
        return try await credentials.createKey(of: user, purpose: request["purpose"], validity: validity)
    }

    /// The token grants nothing by itself: the gateway checks its user's role with each request.
    private func createClusterToken(_ request: AccountRequest) async throws -> IssuedToken {
        guard let name = request.session, let parent = try await store.find(Session.self, name, of: request.tenant),
            let holder = request.holder, parent.holder == holder
        else { throw StatusError(.forbidden, "this needs a sign-in with a password or with single sign-on") }
        let validity = Duration.seconds(request.body["validity"]?.intValue ?? 0)
        guard validity > .zero, validity <= .seconds(86_400) else {
            throw StatusError(FieldError(.invalid, "validity", "must be between one second and 24 hours"))
        }
        guard request["cluster"].wholeMatch(of: #/[a-z0-9-]{1,63}/[a-z0-9-]{1,63}/#) != nil else {
            throw StatusError(FieldError(.invalid, "cluster", "must be PROJECT/NAME"))
        }
        return try await credentials.startSession(
            like: parent, cluster: request["cluster"], isReadOnly: request.body["readOnly"] == true, validity: validity,
            from: request.origin)
    }

    private func list<Kind: Credential>(_: Kind.Type, _ request: AccountRequest) async throws -> JSONValue {
        guard let holder = request.holder else { return ["items": []] }
        return ["items": .array(try await credentials.list(Kind.self, of: holder, in: request.tenant).map(\.json))]
    }

    private func delete<Kind: Credential>(_: Kind.Type, _ request: AccountRequest) async throws {
        let object = try await store.find(Kind.self, request.name, of: request.tenant)
        if let object, let holder = request.holder, object.holder == holder { return try await store.delete(object) }
        try await authorize(request, "delete", Kind.self, name: request.name)
        guard let object else { throw StatusError.notFound(Kind.definition.groupResource, request.name) }
        try await escalation.require(request.user, controls: Unstructured(object))
        try await store.delete(object)
    }

    // MARK: Permissions

    /// Returns the caller's User. A certificate or an ID token with the same name does not count.
    private func ownUser(_ request: AccountRequest) async throws -> User? {
        guard let holder = request.holder else { return nil }
        let user = try await store.find(User.self, holder.name, of: request.tenant)
        return user?.uid == holder.uid ? user : nil
    }

    /// Returns a User whom the caller may manage.
    private func otherUser<Kind: TypedResource>(
        _ name: String, _ request: AccountRequest, needs verb: String, _: Kind.Type
    ) async throws -> User {
        try await authorize(request, verb, Kind.self, name: Kind.self == User.self ? name : "")
        guard let user = try await store.find(User.self, name, of: request.tenant) else {
            throw StatusError.notFound(User.definition.groupResource, name)
        }
        try await escalation.require(request.user, covers: user)
        return user
    }

    private func authorize<Kind: TypedResource>(
        _ request: AccountRequest, _ verb: String, _: Kind.Type, name: String
    ) async throws {
        let attributes = RequestAttributes(
            user: request.user, verb: verb, resource: Kind.definition.groupResource,
            namespace: request.tenant.systemNamespace, name: name)
        guard await escalation.authorizer.allows(attributes) else { throw attributes.forbiddenError }
    }
}
