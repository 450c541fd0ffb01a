import APIServer
import CorbelAPI

/// Authenticates the requests of both versions of HTTP and passes them to the handler.
struct AuthenticatingResponder: Sendable {
    let handler: any RequestHandler
    let authenticator: any Authenticator

    /// - Parameters:
    ///   - streamedBody: The body, if it is left to the handler to read it.
    ///   - readBody: Reads any other body. It is called once the client is authenticated.
    func respond(
        to request: RequestHead, streamedBody: APIRequest.StreamedBody? = nil, readBody: () async throws -> [UInt8]
    ) async throws -> APIResponse {
        do {
            var apiRequest = try request.apiRequest()
            do {
                // The credentials of a request for a site's web service are that service's.
                if apiRequest.serviceTarget == nil { apiRequest.user = try await user(of: request) }
                if let scope = apiRequest.user.scope {
                    guard streamedBody == nil, apiRequest.cookies.isEmpty, apiRequest.impersonation == nil else {
                        throw StatusError(.unauthorized, "the token is valid only for its cluster, and without --as")
                    }
                    // `kubectl get --raw` and `kubectl proxy` leave out the path of the server's URL.
                    if !apiRequest.path.hasPrefix(scope + "/") { apiRequest.path = scope + apiRequest.path }
                }
            } catch let error as StatusError where error.reason == .unauthorized {
                return await handler.refuse(apiRequest, because: error)
            }
            apiRequest.streamedBody = streamedBody
            if streamedBody == nil { apiRequest.body = try await readBody() }
            return await handler.handle(apiRequest)
        } catch let error as StatusError {
            return .failure(error)
        }
    }

    /// Returns the user of a session; `nil` if there is no session or it has ended.
    private func user(ofSession token: String?) async throws -> UserInfo? {
        guard let token else { return nil }
        do {
            return try await authenticator.authenticate(certificate: nil, bearerToken: token)
        } catch let error as StatusError where error.reason == .unauthorized {
            return nil
        }
    }

    private func user(of request: RequestHead) async throws -> UserInfo {
        // A session takes precedence over any certificate that the browser presents.
        if request.bearerToken == nil, let user = try await user(ofSession: request.sessionToken) { return user }
        return try await authenticator.authenticate(
            certificate: request.certificate, bearerToken: request.bearerToken)
    }
}

extension StatusError {
    static let bodyInterrupted = StatusError(.timeout, "the request body was interrupted")

    static func bodyTooLarge(limit: Int) -> StatusError {
        StatusError(.requestEntityTooLarge, "Request entity too large: limit is \(limit)")
    }
}
