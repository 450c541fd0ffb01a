public import APIServer

/// Redirects browsers from the root address of a hub to the console, and passes all other requests on.
public struct ConsoleRedirectHandler: RequestHandler {
    private let next: any RequestHandler

    public init(_ next: any RequestHandler) { self.next = next }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard request.path == "/", request.method == "GET", request.accept.contains("text/html") else {
            return await next.handle(request)
        }
        return .redirect(to: ConsolePath.root)
    }
}

extension APIResponse {
    /// Redirects the browser to another page (RFC 9110, "303 See Other").
    ///
    /// - Parameters:
    ///   - session: The token for the browser to store; an empty one deletes the stored one.
    ///   - signIn: The content of ``SignInCookie`` for the browser to store; an empty one deletes it.
    static func redirect(to path: String, session: String? = nil, signIn: String? = nil) -> APIResponse {
        var document = Document(status: 303, contentType: "text/plain; charset=utf-8", body: [])
        document.fields = [("location", path), ("cache-control", "no-store")]
        if let session { document.fields.append(("set-cookie", SessionCookie.field(holding: session))) }
        if let signIn { document.fields.append(("set-cookie", SignInCookie.field(holding: signIn))) }
        return .document(document)
    }
}
