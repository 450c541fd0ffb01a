import APICore

/// An absolute HTTP URL.
struct RegistryURL: Sendable, Hashable {
    let scheme: String
    /// The host, with a port unless it is the default.
    let authority: String
    /// The path and the query.
    let target: String

    /// Returns `nil` for another scheme, and for a URL with a user name.
    init?(_ text: String) {
        guard let scheme = ["https", "http"].first(where: { text.hasPrefix("\($0)://") }) else { return nil }
        let rest = text.dropFirst("\(scheme)://".count)
        let authority = rest.prefix { !"/?#".contains($0) }
        guard !authority.isEmpty, !authority.contains("@") else { return nil }
        let defaultPort = scheme == "https" ? ":443" : ":80"
        self.scheme = scheme
        self.authority = authority.dropLast(authority.hasSuffix(defaultPort) ? defaultPort.count : 0).lowercased()
        target = String(rest.dropFirst(authority.count))
    }

    var origin: String { "\(scheme)://\(authority)" }
    var text: String { origin + target }

    var isLoopback: Bool {
        let host = authority.hasPrefix("[") ? authority.prefix { $0 != "]" } : authority.prefix { $0 != ":" }
        return host == "localhost" || host == "[::1" || (host.hasPrefix("127.") && IPAddress(String(host)) != nil)
    }

    /// Returns the URL that a `Location` or a `Link` in the response to this URL stands for.
    func resolving(_ reference: String) -> RegistryURL? {
        if reference.hasPrefix("//") { return RegistryURL("\(scheme):\(reference)") }
        return RegistryURL(reference.hasPrefix("/") ? origin + reference : reference)
    }

    /// Returns the URL with more pairs in its query.
    func adding(query: String) -> String { text + (target.contains("?") ? "&" : "?") + query }
}
