import APIServer
import Accounts
import CorbelAPI
import Effects

/// The requests of `AccountAPI` that need no credentials.
struct SignIns: Sendable {
    let passwords: Passwords
    let administrator: FirstAdministrator
    /// Returns the user of any bearer token that the hub accepts.
    let userOfToken: @Sendable (String) async throws -> UserInfo
    /// The attempts of each address.
    let attempts: RateLimiter

    private var credentials: Credentials { passwords.credentials }
    private var providers: IdentityProviders { credentials.providers }

    /// Returns `nil` for any other request.
    func respond(to request: AccountRequest) async throws -> APIResponse? {
        switch (request.method, request.resource) {
        case ("GET", "signins"):
            var options: JSONValue = ["needsSetup": .bool(try await administrator.wasRecentlyNeeded())]
            options["provider"] = try await providers.nameOfDefault().map { .string($0) }
            return Self.response(options)
        case ("GET", "providersignins"):
            try limitRate(of: request)
            let (address, secret) = try await providers.startSignIn(to: request.tenant)
            return Self.response(["address": .string(address), "secret": .string(secret)])
        case ("POST", "tokensignins"): return Self.response([:], signedIn: try await userOfToken(request["token"]))
        case ("POST", "signins"), ("POST", "providersignins"), ("POST", "setups"):
            try limitRate(of: request)
            let session = try await startSession(request)
            return Self.response(session.json, signedIn: try await userOfToken(session.token))
        default: return nil
        }
    }

    private func startSession(_ request: AccountRequest) async throws -> IssuedToken {
        switch request.resource {
        case "signins":
            return try await passwords.signIn(
                request.name, of: request.tenant, password: request["password"], code: request["code"],
                newKey: request["key"], from: request.origin)
        case "providersignins":
            let session = try await providers.completeSignIn(
                to: request.tenant, try FormEncoding.decode(request["query"]), secret: request["secret"])
            return try await credentials.start(session, from: request.origin)
        default:
            let user = try await administrator.setUp(code: request["code"], password: request["password"])
            if try await passwords.secondFactors.isMissing(for: user) {
                throw StatusError(.forbidden, "the password is set; now sign in as \(user.name) to add a second factor")
            }
            return try await credentials.startSession(of: user, from: request.origin)
        }
    }

    /// - Throws: `tooManyRequests` if the request's address has made too many attempts.
    func limitRate(of request: AccountRequest) throws {
        guard let wait = attempts.tryAcquire(of: request.origin.source) else { return }
        throw StatusError(
            .tooManyRequests, "there were too many attempts from this address; try again in a minute", retryAfter: wait)
    }

    private static func response(_ json: JSONValue, signedIn user: UserInfo? = nil) -> APIResponse {
        var document = APIResponse.Document(body: json.encoded)
        document.signedInUser = user
        return .document(document)
    }
}
