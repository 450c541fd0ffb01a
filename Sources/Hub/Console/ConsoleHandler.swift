public import APIServer
import CorbelAPI
public import Effects
import Reports
public import ResourceClient

/// The console: the information and the actions of the `corbel` command, as web pages.
///
/// Pages are rendered on the server from the same judgements that the commands print, and read and write with the
/// rights of the signed-in user. They work without JavaScript; the script keeps them up to date.
public struct ConsoleHandler: RequestHandler {
    public static let pathPrefix = SessionCookie.path
    /// The paths at which browsers begin and end a session, which changes nothing at the server.
    public static let sessionPaths: Set<String> = [ConsolePath.signIn, ConsolePath.signOut]
    /// The path at which the identity provider returns browsers.
    public static let callbackPath = ConsolePath.callback

    private let client: @Sendable (UserInfo) -> any ResourceClient
    private let user: @Sendable (String) async throws -> UserInfo
    private let provider: (any SignInProvider)?
    private let time: any TimeSource
    /// Limits how many pages are created at a time. Some list all hosts of a fleet, which takes up more than a hundred
    /// megabytes.
    private let pages = AsyncSemaphore(width: 4)

    /// - Parameters:
    ///   - client: Creates a client that acts as a user.
    ///   - user: Returns the user that a bearer token identifies; throws `unauthorized` if the token is not valid.
    ///   - provider: The identity provider at whose page users can sign in, if there is one.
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
        // A mistyped address leads to the console, but has no actions.
        guard let path = ConsolePath.parts(of: request.path) ?? (isRead ? nil : []) else {
            return .redirect(to: ConsolePath.root)
        }
        do {
            guard isRead || request.method == "POST" else {
                throw StatusError(.methodNotAllowed, "the console supports only GET and POST")
            }
            return isRead ? try await show(path, request) : try await act(path, request)
        } catch {
            // The path of an action is that of its page, followed by the action.
            let page = isRead ? ConsolePath.root : ConsolePath.of(path.dropLast())
            return Self.problem(error, for: request.user, back: page)
        }
    }

    private func show(_ path: [String], _ request: APIRequest) async throws -> APIResponse {
        let user = request.user.isAnonymous ? nil : request.user
        switch (path.first, user) {
        case ("assets", _): return try Self.asset(path.last ?? "")
        case ("session", _): return try await showSignIn(path, request, user: user?.name)
        case (_, nil): return .redirect(to: ConsolePath.signIn(before: request.path))
        case (_, let user?):
            await pages.enter()
            defer { pages.leave() }
            return Self.answer(try await session(of: user).page(path, PageQuery(request.query)), for: user)
        }
    }

    private func act(_ path: [String], _ request: APIRequest) async throws -> APIResponse {
        guard !request.isCrossOrigin else {
            throw StatusError(.forbidden, "refused a request that came from a page of another site")
        }
        if path == ["session"] { return try await signIn(request) }
        if path == ["session", "end"] { return .redirect(to: ConsolePath.signIn, session: "") }
        let page = ConsolePath.of(path.dropLast())
        guard !request.user.isAnonymous else { return .redirect(to: ConsolePath.signIn(before: page)) }
        try await session(of: request.user).act(path, try FormFields(request.body))
        return .redirect(to: page)
    }

    private func session(of user: UserInfo) -> ConsoleSession {
        ConsoleSession(client: client(user), user: user.name, now: time.now)
    }
}

// Signing in.
extension ConsoleHandler {
    /// Shows the sign-in page, or takes a step of the sign-in at the identity provider.
    private func showSignIn(_ path: [String], _ request: APIRequest, user: String?) async throws -> APIResponse {
        var page = SignInPage(destination: request.destination, user: user, provider: provider?.name)
        guard let provider else { return Self.answer(page) }
        do {
            switch ConsolePath.of(path) {
            // A link on a page of another site must not replace the session of whoever follows it.
            case ConsolePath.provider where !request.isCrossOrigin:
                let (address, secret) = try await provider.begin()
                let kept = FormEncoding.encode([("secret", secret), ("to", page.destination)])
                return .redirect(to: address, signIn: kept)
            case ConsolePath.callback:
                let kept = try FormFields(Array(request.signInCookie.utf8))
                page.destination = kept.destination
                let token = try await provider.complete(request.query, secret: kept["secret"] ?? "")
                return try await signIn(with: token, before: page.destination)
            default: return Self.answer(page)
            }
        } catch let error as StatusError {
            let advice = error.isTransient ? " Try again in a minute." : ""
            page.problem = "Signing in with \(provider.name) failed: \(error.message).\(advice)"
            return Self.answer(page, status: error.reason == .unauthorized ? 403 : error.code)
        }
    }

    private func signIn(_ request: APIRequest) async throws -> APIResponse {
        let form = try FormFields(request.body)
        return try await signIn(with: form["token"] ?? "", before: form.destination)
    }

    /// Makes a token the browser's session, and opens a page.
    private func signIn(with token: String, before destination: String) async throws -> APIResponse {
        var page = SignInPage(destination: destination, provider: provider?.name)
        do {
            _ = try await user(token)
            if token.utf8.count <= SessionCookie.longestToken {
                return .redirect(to: destination, session: token, signIn: "")
            }
            page.problem = "This token is too long for browsers to store. It has to contain fewer groups."
        } catch let error as StatusError where error.reason == .unauthorized {
            page.problem = "This token is not accepted: \(error.message)."
        }
        return Self.answer(page, status: 403)
    }
}

// Responses.
extension ConsoleHandler {
    /// Headers by which pages load only what the console itself serves, no other site can show them in a frame, and the
    /// browser's Back button does not bring them back once their user has signed out.
    private static let fields = [
        (
            "content-security-policy",
            "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; "
                + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
        ),
        ("referrer-policy", "same-origin"), ("x-content-type-options", "nosniff"), ("cache-control", "no-store"),
    ]

    private static func answer(_ page: any Page, for user: UserInfo? = nil, status: Int = 200) -> APIResponse {
        let body = PageLayout(page: page, user: user?.name).document
        var document = APIResponse.Document(status: status, contentType: "text/html; charset=utf-8", body: body)
        document.fields = fields
        return .document(document)
    }

    private static func asset(_ name: String) throws -> APIResponse {
        guard let asset = Asset(rawValue: name) else { throw StatusError(.notFound, "there is no \(name)") }
        var document = APIResponse.Document(contentType: asset.contentType, body: asset.content)
        document.fields = fields
        return .document(document)
    }

    /// - Parameter back: The page that the error page links to.
    private static func problem(_ error: any Error, for user: UserInfo, back: String) -> APIResponse {
        let known = user.isAnonymous ? nil : user
        if let refusal = error as? Refusal { return answer(ProblemPage(refusal, back: back), for: known, status: 409) }
        let error = error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)")
        return answer(ProblemPage(error, back: back), for: known, status: error.code)
    }
}
