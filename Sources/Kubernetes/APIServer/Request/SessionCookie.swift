/// A cookie in which a browser keeps a bearer token for the pages of a server. Scripts cannot read the cookie, and the
/// API does not accept it, so pages cannot use it for API requests.
public enum SessionCookie {
    /// The prefix of the paths of all pages.
    public static let path = "/console"

    /// The maximum length of a token. Browsers drop cookies of more than 4096 bytes, including the name (RFC
    /// 6265, section 6.1).
    public static let longestToken = 3800

    private static let cookie = HostCookie(name: "__Host-corbel-session")

    /// Returns the token in the `Cookie` headers of a request; `nil` if there is none, or if the path is not that
    /// of a page.
    public static func token(in headers: [String], path: String) -> String? {
        path.hasPrefix(Self.path) ? cookie.value(in: headers) : nil
    }

    /// Returns the value of `Set-Cookie` that makes a browser keep a token until it is closed. An empty token
    /// removes the cookie.
    public static func field(holding token: String) -> String { cookie.field(holding: token) }
}

/// A cookie in which a browser keeps the secret of a sign-in while its user is at the page of an identity provider.
public enum SignInCookie {
    /// How many seconds a user may take to sign in.
    private static let lifetime = 900

    private static let cookie = HostCookie(name: "__Host-corbel-sign-in")

    /// Returns the content of the cookie in the `Cookie` headers of a request; empty if there is none.
    public static func content(in headers: [String]) -> String { cookie.value(in: headers) ?? "" }

    /// Returns the value of `Set-Cookie` that makes a browser keep the content. An empty one removes the cookie.
    public static func field(holding content: String) -> String { cookie.field(holding: content, lifetime: lifetime) }
}

/// A cookie whose name starts with `__Host-`. Browsers accept it only from the server itself: another host of the same
/// domain could otherwise sign the user in as someone else.
private struct HostCookie {
    let name: String

    func value(in headers: [String]) -> String? {
        for cookie in headers.flatMap({ $0.split(separator: ";") }) {
            let parts = cookie.drop { $0 == " " }.split(separator: "=", maxSplits: 1)
            if parts.count == 2, parts[0] == name { return String(parts[1]) }
        }
        return nil
    }

    /// - Parameter lifetime: In seconds; `nil` if the cookie lasts until the browser is closed.
    func field(holding value: String, lifetime: Int? = nil) -> String {
        let end = (value.isEmpty ? 0 : lifetime).map { "; Max-Age=\($0)" } ?? ""
        return "\(name)=\(value); Path=/; Secure; HttpOnly; SameSite=Lax\(end)"
    }
}
