/// A cookie in which a browser keeps a bearer token for the pages of a server. Scripts cannot read the cookie, and the
/// API does not accept it, so pages cannot use it for API requests.
public enum SessionCookie {
    /// The maximum length of a token. Browsers drop cookies of more than 4096 bytes, including the name (RFC
    /// 6265, section 6.1).
    public static let longestToken = 3800

    private static let cookie = HostCookie(name: "__Host-corbel-session")

    /// Returns the token in the `Cookie` headers of a request; `nil` if there is none.
    public static func token(in headers: [String]) -> String? { cookie.value(in: headers) }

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
