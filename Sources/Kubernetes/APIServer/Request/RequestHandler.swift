public import CorbelAPI

/// A type that handles requests, such as the API server, registration, the registry or health checks.
public protocol RequestHandler: Sendable {
    func handle(_ request: APIRequest) async -> APIResponse

    /// Responds to a request whose credentials were rejected. Its user is anonymous.
    func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse
}

extension RequestHandler {
    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse { .failure(error) }
}

extension APIServer: RequestHandler {}

/// Routes each request to the handler with the longest prefix that matches the path.
public struct PathRouter: RequestHandler {
    private let routes: [(prefix: String, handler: any RequestHandler)]

    public init(_ routes: [String: any RequestHandler]) {
        self.routes = routes.map { ($0.key, $0.value) }.sorted {
            ($1.prefix.count, $0.prefix) < ($0.prefix.count, $1.prefix)
        }
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard let route = routes.first(where: { request.path.hasPrefix($0.prefix) }) else {
            return .failure(APIServer.noSuchPath)
        }
        return await route.handler.handle(request)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        let route = routes.first { request.path.hasPrefix($0.prefix) }
        return await route?.handler.refuse(request, because: error) ?? .failure(error)
    }
}
