import APIServer
import CorbelAPI

/// Refuses the writes that a browser sends for a page of another site. A browser presents its client certificate
/// whichever page makes the request.
struct SameOriginHandler: RequestHandler {
    let next: any RequestHandler

    func handle(_ request: APIRequest) async -> APIResponse {
        guard !request.isCrossOrigin || ["GET", "HEAD"].contains(request.method) else {
            return .failure(StatusError(.forbidden, "cross-origin requests are not allowed"))
        }
        return await next.handle(request)
    }
}
