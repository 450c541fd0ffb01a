import APIServer
import CorbelAPI

/// Authenticates the requests of both versions of HTTP and passes them to the handler.
struct FrontResponder: Sendable {
    let handler: any RequestHandler
    let authenticator: any Authenticator

    /// - Parameter readBody: Reads the body. It is called once the client is authenticated.
    func answer(to request: FrontRequest, readBody: () async throws -> [UInt8]) async throws -> APIResponse {
        do {
            var translated = try request.translated()
            do {
                translated.user = try await user(of: request)
            } catch let error as StatusError where error.reason == .unauthorized {
                return await handler.refuse(translated, because: error)
            }
            translated.body = try await readBody()
            return await handler.handle(translated)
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

    private func user(of request: FrontRequest) async throws -> UserInfo {
        // A session takes precedence over any certificate that the browser presents.
        if request.bearerToken == nil, let user = try await user(ofSession: request.sessionToken) { return user }
        return try await authenticator.authenticate(
            certificate: request.certificate, bearerToken: request.bearerToken)
    }
}

extension StatusError {
    static func tooLongBody(limit: Int) -> StatusError {
        StatusError(.requestEntityTooLarge, "Request entity too large: limit is \(limit)")
    }
}
