import APIServer
import CorbelAPI

/// Keeps large bodies of clients that have not signed in away from all parsers.
struct AnonymousLimitHandler: RequestHandler {
    /// The size in bytes, which is ample for a sign-in and for a host's registration.
    private static let bodyLimit = 128 << 10

    let next: any RequestHandler

    func handle(_ request: APIRequest) async -> APIResponse {
        guard request.user.isAnonymous, request.body.count > Self.bodyLimit else { return await next.handle(request) }
        var head = request
        head.body = []
        return await refuse(
            head, because: StatusError(.unauthorized, "sign in to send more than \(Self.bodyLimit) bytes"))
    }

    func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }
}
