public import CorbelAPI
public import Effects

/// A client of ``AccountAPI`` for one tenant. Users are named without the tenant's prefix.
///
/// Users, Teams and IdentityProviders are ordinary objects, which a `ResourceClient` writes. Every method throws
/// the hub's `StatusError`; an `invalid` one names the parameter as its field.
public struct AccountClient: Sendable {
    private let base: String
    private let http: any HTTPClient

    /// - Parameters:
    ///   - server: The hub's URL, without a trailing slash.
    ///   - http: A client that authenticates as the user. Signing in needs no credentials.
    public init(server: String, http: any HTTPClient, tenant: TenantName) {
        base = "\(server)\(AccountAPI.pathPrefix)v1alpha1/namespaces/\(PercentEncoding.encode(tenant.systemNamespace))/"
        self.http = http
    }

    // MARK: Passwords

    /// Sets a user's password, lifts a lockout, and ends the user's other sessions.
    ///
    /// - Parameter current: Required for one's own password. Another user's needs `update` on that User, and setting
    ///   it also revokes that user's API keys.
    public func setPassword(_ password: String, of user: String, current: String? = nil) async throws {
        var body: JSONValue = ["password": .string(password)]
        body["current"] = current.map { .string($0) }
        try await send("PUT", "passwords", user, body)
    }

    /// Lifts a user's lockout. Needs `update` on the User.
    public func unlock(_ user: String) async throws { try await send("DELETE", "lockouts", user) }

    // MARK: Second factors

    /// Returns a new TOTP key for the caller, who must be `user`; `nil` if the caller has a second factor already.
    public func proposeSecondFactor(of user: String) async throws -> String? {
        try await send("GET", "secondfactors", user)["key"]?.stringValue
    }

    /// Adds the caller's second factor, given a code of its key and the password, and ends the other sessions.
    public func addSecondFactor(of user: String, key: String, code: String, current: String) async throws {
        try await send("PUT", "secondfactors", user, JSONValue(["key": key, "code": code, "current": current]))
    }

    /// Removes a second factor. One's own needs a code and the password. Another user's needs `update` on that User,
    /// and ends that user's sessions.
    public func removeSecondFactor(of user: String, code: String = "", current: String = "") async throws {
        try await send("DELETE", "secondfactors", user, JSONValue(["code": code, "current": current]))
    }

    // MARK: API keys and sessions

    /// Creates an API key.
    ///
    /// - Parameter user: The User that the key acts as; `nil` for the caller. Another one needs `create` on APIKeys.
    public func createAPIKey(
        for user: String? = nil, purpose: String, validity: Duration = APIKey.defaultValidity
    ) async throws -> IssuedToken {
        var body: JSONValue = ["purpose": .string(purpose), "validity": JSONValue(Int(validity.components.seconds))]
        body["user"] = user.map { .string($0) }
        return try IssuedToken(json: try await send("POST", "apikeys", nil, body))
    }

    /// Starts a session that reaches only a cluster's Kubernetes API, through the hub. The caller needs a session.
    public func createToken(for cluster: ObjectKey, isReadOnly: Bool, validity: Duration) async throws -> IssuedToken {
        let body: JSONValue = [
            "cluster": .string("\(cluster.namespace)/\(cluster.name)"), "readOnly": .bool(isReadOnly),
            "validity": JSONValue(Int(validity.components.seconds)),
        ]
        return try IssuedToken(json: try await send("POST", "clustertokens", nil, body))
    }

    /// Returns the caller's own API keys, which needs no role. A `ResourceClient` lists those of all users.
    public func apiKeys() async throws -> [APIKey] { try await items("apikeys").map(APIKey.init(json:)) }

    /// Revokes one of the caller's API keys, or another if the caller may delete it.
    public func revokeAPIKey(_ name: String) async throws { try await deleteCredential("apikeys", name) }

    /// Returns the caller's own sessions, which needs no role. A `ResourceClient` lists those of all users.
    public func sessions() async throws -> [Session] { try await items("sessions").map(Session.init(json:)) }

    /// Ends one of the caller's sessions, or another if the caller may delete it.
    public func endSession(_ name: String) async throws { try await deleteCredential("sessions", name) }

    private func deleteCredential(_ resource: String, _ name: String) async throws {
        // The name is part of the request's path, and so of the audit log. Only tokens have underscores.
        guard !name.contains("_") else {
            throw StatusError(.invalid, "the name looks like a token: pass the name that the list shows instead")
        }
        try await send("DELETE", resource, name)
    }

    // MARK: Signing in

    /// Returns whether the hub still needs its first administrator, and the identity provider of `default`, if the
    /// console can sign in with one. The result is the same for every tenant, so that it reveals none.
    public func signInOptions() async throws -> (needsSetup: Bool, provider: String?) {
        let json = try await send("GET", "signins", nil)
        return (json["needsSetup"] == true, json["provider"]?.stringValue)
    }

    /// Starts a session.
    ///
    /// - Throws: `unauthorized`, with the same message whatever was wrong, `tooManyRequests`, or an error that
    ///   `needsOneTimeCode` or has a `proposedSecondFactor`, which the next attempt passes as `newKey`.
    public func signIn(
        _ user: String, password: String, code: String = "", newKey: String = ""
    ) async throws -> IssuedToken {
        let body = JSONValue(["password": password, "code": code, "key": newKey])
        return try IssuedToken(json: try await send("POST", "signins", user, body))
    }

    /// Checks a bearer token of any tenant, and records a sign-in with it in the audit log.
    public func signIn(token: String) async throws {
        try await send("POST", "tokensignins", nil, ["token": .string(token)])
    }

    /// Starts a sign-in at the tenant's identity provider.
    ///
    /// - Returns: The URL of the provider's page, and a secret that the browser stores until the callback.
    public func startProviderSignIn() async throws -> (address: String, secret: String) {
        let json = try await send("GET", "providersignins", nil)
        return (json["address"]?.stringValue ?? "", json["secret"]?.stringValue ?? "")
    }

    /// Completes a sign-in at the identity provider, and starts a session.
    ///
    /// - Parameter query: The query parameters of the callback.
    public func completeProviderSignIn(
        _ query: [(name: String, value: String)], secret: String
    ) async throws -> IssuedToken {
        let body: JSONValue = ["query": .string(FormEncoding.encode(query)), "secret": .string(secret)]
        return try IssuedToken(json: try await send("POST", "providersignins", nil, body))
    }

    // MARK: The first administrator

    /// Creates a one-time code for ``setUp(code:password:)``. Only `system:masters` may.
    public func createSetupCode() async throws -> IssuedToken {
        try IssuedToken(json: try await send("POST", "setupcodes", nil, [:]))
    }

    /// Creates or recovers the system administrator `admin` with this password, and starts a session.
    public func setUp(code: String, password: String) async throws -> IssuedToken {
        let body: JSONValue = ["code": .string(code), "password": .string(password)]
        return try IssuedToken(json: try await send("POST", "setups", nil, body))
    }

    // MARK: Requests

    private func items(_ resource: String) async throws -> [JSONValue] {
        try await send("GET", resource, nil)["items"]?.arrayValue ?? []
    }

    @discardableResult
    private func send(
        _ method: String, _ resource: String, _ name: String?, _ body: JSONValue? = nil
    ) async throws -> JSONValue {
        let request = HTTPRequest(
            method, base + resource + (name.map { "/" + PercentEncoding.encode($0) } ?? ""),
            headers: [HTTPRequest.Header("Content-Type", "application/json")], body: body?.encoded ?? [],
            timeout: .seconds(60))
        let response = try await http.send(request, limit: 16 << 20)
        guard let json = try? JSONValue(parsing: response.body) else {
            throw StatusError(.internalError, "the server responded with status \(response.status); is it a hub?")
        }
        guard response.status == 200 else { throw StatusError(json: json) }
        return json
    }
}
