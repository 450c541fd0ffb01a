public import Effects

/// Sends requests that impersonate another user, as `kubectl --as` does.
public struct ImpersonatingSender: HTTPSender {
    private let sender: any HTTPSender
    private let headers: [HTTPRequest.Header]

    /// - Parameters:
    ///   - user: The user to impersonate.
    ///   - groups: The groups that the user is a member of.
    public init(_ sender: any HTTPSender, user: String, groups: [String] = ["system:masters"]) {
        self.sender = sender
        headers = [.init("Impersonate-User", user)] + groups.map { .init("Impersonate-Group", $0) }
    }

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await sender.send(impersonating(request), limit: limit)
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream {
        try await sender.open(impersonating(request))
    }

    private func impersonating(_ request: HTTPRequest) -> HTTPRequest {
        var impersonating = request
        impersonating.headers += headers
        return impersonating
    }
}
