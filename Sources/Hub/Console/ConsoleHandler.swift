public import APIServer
import CorbelAPI
public import Effects
import Reports
public import ResourceClient

/// The console: the information and the actions of the `corbel` command, as web pages.
///
/// Pages are rendered on the server from the same summaries that the CLI prints, and read and write with the
/// permissions of the signed-in user. They work without JavaScript; the script keeps them up to date.
public struct ConsoleHandler: RequestHandler {
    public static let pathPrefix = SessionCookie.path
    /// The paths for signing in and out, which change nothing on the server.
    public static let sessionPaths: Set<String> = [ConsolePath.signIn, ConsolePath.signOut]
    /// The path to which the identity provider redirects after a sign-in.
    public static let callbackPath = ConsolePath.callback

    private let client: @Sendable (UserInfo) -> any ResourceClient
    private let user: @Sendable (String) async throws -> UserInfo
    private let provider: (any SignInProvider)?
    private let time: any TimeSource
    /// Limits how many pages are rendered concurrently: listing a large fleet's hosts takes more than 100 MB.
    private let renderSlots = AsyncSemaphore(width: 4)

    /// - Parameters:
    ///   - client: Creates a client that acts as a user.
    ///   - user: Returns the user that a bearer token identifies; throws `unauthorized` if the token is not valid.
    ///   - provider: The identity provider for single sign-on, if there is one.
    public init(
        client: @escaping @Sendable (UserInfo) -> any ResourceClient,
        userOfToken user: @escaping @Sendable (String) async throws -> UserInfo,
        provider: (any SignInProvider)? = nil, time: any TimeSource
    ) {
        self.client = client
        self.user = user
        self.provider = provider
        self.time = time
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        let isRead = ["GET", "HEAD"].contains(request.method)
        // A GET of a malformed path redirects to the console's root. A POST to one is not found.
        guard let path = ConsolePath.parts(of: request.path) ?? (isRead ? nil : []) else {
            return .redirect(to: ConsolePath.root)
        }
        do {
            guard isRead || request.method == "POST" else {
                throw StatusError(.methodNotAllowed, "the console supports only GET and POST")
            }
            return isRead ? try await show(path, request) : try await perform(path, request)
        } catch {
            // The path of an action is that of its page, followed by the action.
            let page = isRead ? ConsolePath.root : ConsolePath.of(path.dropLast())
            return Self.errorResponse(error, for: request.user, back: page)
        }
    }

    private func show(_ path: [String], _ request: APIRequest) async throws -> APIResponse {
        let user = request.user.isAnonymous ? nil : request.user
        switch (path.first, user) {
        case ("assets", _): return try Self.asset(path.last ?? "")
        case ("session", _): return try await showSignIn(path, request, user: user?.name)
        case (_, nil): return .redirect(to: ConsolePath.signIn(before: request.path))
        case (_, let user?):
            await renderSlots.enter()
            defer { renderSlots.leave() }
            return Self.response(try await session(of: user).page(path, PageQuery(request.query)), for: user)
        }
    }

    private func perform(_ path: [String], _ request: APIRequest) async throws -> APIResponse {
        guard !request.isCrossOrigin else {
            throw StatusError(.forbidden, "cross-origin requests are not allowed")
        }
        if path == ["session"] { return try await signIn(request) }
        if path == ["session", "end"] { return .redirect(to: ConsolePath.signIn, session: "") }
        let page = ConsolePath.of(path.dropLast())
        guard !request.user.isAnonymous else { return .redirect(to: ConsolePath.signIn(before: page)) }
        try await session(of: request.user).perform(path, try FormFields(request.body))
        return .redirect(to: page)
    }

    private func session(of user: UserInfo) -> ConsoleRouter {
        ConsoleRouter(client: client(user), user: user.name, now: time.now)
    }
}

// Signing in.
extension ConsoleHandler {
    /// Shows the sign-in page, or handles a step of the identity provider's flow.
    private func showSignIn(_ path: [String], _ request: APIRequest, user: String?) async throws -> APIResponse {
        var page = SignInPage(destination: request.destination, user: user, provider: provider?.name)
        guard let provider else { return Self.response(page) }
        do {
            switch ConsolePath.of(path) {
            // A cross-site link must not replace the user's session.
            case ConsolePath.provider where !request.isCrossOrigin:
                let (address, secret) = try await provider.start()
                let cookie = FormEncoding.encode([("secret", secret), ("to", page.destination)])
                return .redirect(to: address, signIn: cookie)
            case ConsolePath.callback:
                let cookie = try FormFields(Array(request.signInCookie.utf8))
                page.destination = cookie.destination
                let token = try await provider.complete(request.query, secret: cookie["secret"] ?? "")
                return try await signIn(with: token, before: page.destination)
            default: return Self.response(page)
            }
        } catch let error as StatusError {
            let advice = error.isTransient ? " Try again in a minute." : ""
            page.error = "Signing in with \(provider.name) failed: \(error.message).\(advice)"
            return Self.response(page, status: error.reason == .unauthorized ? 403 : error.code)
        }
    }

    private func signIn(_ request: APIRequest) async throws -> APIResponse {
        let form = try FormFields(request.body)
        return try await signIn(with: form["token"] ?? "", before: form.destination)
    }

    /// Stores a valid token in the session cookie, and redirects to `destination`.
    private func signIn(with token: String, before destination: String) async throws -> APIResponse {
        var page = SignInPage(destination: destination, provider: provider?.name)
        do {
            _ = try await user(token)
            if token.utf8.count <= SessionCookie.longestToken {
                return .redirect(to: destination, session: token, signIn: "")
            }
            page.error = "This token is too long for browsers to store. It has to contain fewer groups."
        } catch let error as StatusError where error.reason == .unauthorized {
            page.error = "This token is not accepted: \(error.message)."
        }
        return Self.response(page, status: 403)
    }
}

// Responses.
extension ConsoleHandler {
    /// Restricts pages to the console's own assets, forbids framing, and keeps pages out of the cache, from which the
    /// Back button would restore them after a sign-out.
    private static let securityHeaders = [
        (
            "content-security-policy",
            "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; "
                + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
        ),
        ("referrer-policy", "same-origin"), ("x-content-type-options", "nosniff"), ("cache-control", "no-store"),
    ]

    private static func response(_ page: any Page, for user: UserInfo? = nil, status: Int = 200) -> APIResponse {
        let body = PageLayout(page: page, user: user?.name).document
        var document = APIResponse.Document(status: status, contentType: "text/html; charset=utf-8", body: body)
        document.fields = securityHeaders
        return .document(document)
    }

    private static func asset(_ name: String) throws -> APIResponse {
        guard let asset = Asset(rawValue: name) else { throw StatusError(.notFound, "there is no \(name)") }
        var document = APIResponse.Document(contentType: asset.contentType, body: asset.content)
        document.fields = securityHeaders
        return .document(document)
    }

    /// - Parameter back: The page that the error page links to.
    private static func errorResponse(_ error: any Error, for user: UserInfo, back: String) -> APIResponse {
        let known = user.isAnonymous ? nil : user
        if let error = error as? UserFacingError {
            return response(ErrorPage(error, back: back), for: known, status: 409)
        }
        let error = error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)")
        return response(ErrorPage(error, back: back), for: known, status: error.code)
    }
}
