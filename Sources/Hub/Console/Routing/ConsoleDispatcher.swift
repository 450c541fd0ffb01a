public import APIServer
public import CorbelAPI

/// Passes the requests of browsers to the console, and all others to the API.
public struct ConsoleDispatcher: RequestHandler {
    /// How many event streams a user may have open: one for each visible tab.
    static let streamLimit = 10

    private let pages: any RequestHandler
    private let streams: any RequestHandler
    private let api: any RequestHandler

    public init(console: any RequestHandler, api: any RequestHandler) {
        // Separate limits, so that open tabs cannot block pages. All anonymous clients share one limit.
        pages = OpenRequestLimitHandler(console) { $0.isAnonymous ? 1000 : 20 }
        streams = OpenRequestLimitHandler(console) { $0.isAnonymous ? 1000 : Self.streamLimit }
        self.api = api
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        // Cookies are kept if the path is the console's as it was sent. Decoding can turn it into one of the API.
        guard request.isForConsole || !request.cookies.isEmpty else { return await api.handle(request) }
        return await (request.wantsEvents ? streams : pages).handle(request)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await api.refuse(request, because: error)
    }
}
