public import APIServer
import CorbelAPI
import Effects
import KubeClient
import Operations
import WebUI

/// The console: the information and the actions of the `corbel` command, as web pages.
///
/// It is a client of the API, to which it sends requests as the signed-in user. Pages work without JavaScript; the
/// script keeps them up to date. See `docs/decisions/console.md`.
public struct ConsoleHandler: RequestHandler {
    /// The paths that set cookies. They are served even while the audit log cannot be written.
    public static let sessionPaths: Set<String> = [ConsolePath.signIn, ConsolePath.signOut, ConsolePath.theme]

    private let api: any RequestHandler
    private let services: ConsoleServices
    private let routes: RouteTable
    /// Limits how many live pages are rendered again at a time, so that open tabs cannot slow down the hub.
    private let renderSlots = AsyncSemaphore(width: 2)

    /// - Parameter api: The hub's other handlers, behind the audit log.
    public init(api: any RequestHandler, services: ConsoleServices) {
        self.init(api: api, services: services, routes: RouteTable.all)
    }

    init(api: any RequestHandler, services: ConsoleServices, routes: [Route]) {
        self.api = api
        self.services = services
        self.routes = RouteTable(routes)
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        if request.isRead, let asset = Asset.all.first(where: { $0.path == request.path }) {
            return asset.response(version: request.parameter("v"))
        }
        if request.isRead, let file = await services.documentation?.response(to: request.path) { return file }
        if request.isRead, let file = await services.libraries?.response(to: request.path) { return file }
        if request.path.hasPrefix(ConsolePath.streams + "/") { return await relay(request) }
        guard request.wantsEvents else { return await answer(request).response }
        let stream = PageEventStream(request: request, services: services) { request in
            // These pages wait for a site instead of using the processor, and would hold up those of all other users.
            if request.path.split(separator: "/").dropFirst(3).first == "workloads" { return await answer(request) }
            await renderSlots.enter()
            defer { renderSlots.leave() }
            return await answer(request)
        }
        return .stream(contentType: "text/event-stream") { try await stream.run($0) }
    }

    /// Lets a page's script use the API's connections to logs, shells and screens, which take no cookie.
    private func relay(_ request: APIRequest) async -> APIResponse {
        await .catching {
            try Self.admit(request)
            var relayed = request
            relayed.path.removeFirst(ConsolePath.streams.count)
            let prefixes =
                ["hosts/", "pods/", "screens/"].map { GatewayPath.prefix + $0 } + ["/connections/v1alpha1/bytes"]
            guard !request.isRead, prefixes.contains(where: relayed.path.hasPrefix) else {
                throw StatusError.noSuchPage
            }
            guard !request.user.isAnonymous else {
                throw StatusError(.unauthorized, "your session has ended; reload the page to sign in again")
            }
            return await api.handle(relayed)
        }
    }

    /// Runs the route of a request. An error becomes a page.
    private func answer(_ request: APIRequest) async -> PageResponse {
        await InProcessHTTPClient.with(api, for: request, userAgent: PageContext.fieldManager) { http in
            let client = KubeClient(server: PageContext.baseURL, httpClient: http, registry: .hub)
            var context = PageContext(
                request: request, services: services, http: http,
                client: IndexingClient(base: client, index: services.fleet), now: services.time.now)
            let outcome: Outcome
            do {
                outcome = try await run(&context)
            } catch {
                let page = ErrorPage(error, back: routes.page(near: request.path, isFailed: request.isRead))
                outcome = .page(page, status: page.code)
            }
            return PageResponse(outcome: outcome, navigation: await Navigation(context))
        }
    }

    private func run(_ context: inout PageContext) async throws -> Outcome {
        let request = context.request
        try Self.admit(request)
        let match = routes.match(request.path, isRead: request.isRead)
        if request.user.isAnonymous, match?.needsUser ?? true {
            let page = request.isRead ? context.query.url : routes.page(near: request.path, isFailed: false)
            return .redirect(ConsolePath.signIn(before: page))
        }
        if !request.user.isAnonymous { try await context.loadProjects() }
        guard let match else { throw StatusError.noSuchPage }
        context.parameters = match.parameters
        if !request.isRead { try await context.readForm() }
        return try await match.respond(context)
    }

    /// Refuses the requests that no route may see.
    private static func admit(_ request: APIRequest) throws(StatusError) {
        guard request.isRead || request.method == "POST" else {
            throw StatusError(.methodNotAllowed, "the console supports only GET and POST")
        }
        guard request.isRead || !request.isCrossOrigin else {
            throw StatusError(.forbidden, "cross-origin requests are not allowed")
        }
        guard request.impersonation == nil else {
            throw StatusError(.badRequest, "the console does not support impersonation; use the API")
        }
        // A host may list some kinds, but sees only its own objects. The fleet index makes no such distinction.
        guard EdgeHost.key(userName: request.user.name) == nil else {
            throw StatusError(.forbidden, "hosts cannot use the console")
        }
    }
}

extension APIRequest {
    var isRead: Bool { method == "GET" || method == "HEAD" }

    /// Whether the script of a live page asks for that page's event stream.
    var wantsEvents: Bool { method == "GET" && accept == "text/event-stream" }
}
