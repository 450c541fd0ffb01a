public import Effects

/// Sends requests that impersonate another user, as `kubectl --as` does.
public struct ImpersonatingHTTPClient: HTTPClient {
    private let httpClient: any HTTPClient
    private let headers: [HTTPRequest.Header]

    /// - Parameters:
    ///   - user: The user to impersonate.
    ///   - groups: The groups that the user is a member of.
    public init(_ httpClient: any HTTPClient, user: String, groups: [String] = ["system:masters"]) {
        self.httpClient = httpClient
        headers = [.init("Impersonate-User", user)] + groups.map { .init("Impersonate-Group", $0) }
    }

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await httpClient.send(impersonating(request), limit: limit)
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream {
        try await httpClient.open(impersonating(request))
    }

    private func impersonating(_ request: HTTPRequest) -> HTTPRequest {
        var impersonating = request
        impersonating.headers += headers
        return impersonating
    }
}
