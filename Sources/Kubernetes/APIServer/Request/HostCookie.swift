/// A cookie whose name starts with `__Host-`. Browsers accept it only from the server itself: another host of the same
/// domain could otherwise sign the user in as someone else.
public struct HostCookie: Sendable {
    private let name: String

    public init(name: String) { self.name = name }

    /// Returns the value in the `Cookie` headers of a request.
    public func value(in headers: [String]) -> String? {
        for cookie in headers.flatMap({ $0.split(separator: ";") }) {
            let parts = cookie.drop { $0 == " " }.split(separator: "=", maxSplits: 1)
            if parts.count == 2, parts[0] == name { return String(parts[1]) }
        }
        return nil
    }

    /// Returns the value of `Set-Cookie` that makes a browser keep a value. An empty one removes the cookie.
    ///
    /// - Parameter lifetime: In seconds; `nil` if the cookie lasts until the browser is closed.
    public func field(holding value: String, lifetime: Int? = nil) -> String {
        let end = (value.isEmpty ? 0 : lifetime).map { "; Max-Age=\($0)" } ?? ""
        return "\(name)=\(value); Path=/; Secure; HttpOnly; SameSite=Lax\(end)"
    }
}
