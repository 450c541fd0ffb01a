/// The HTTP proxy of a site: `proxy` in ``SiteProperties``.
public struct SiteProxy: NestedObject {
    public final class Fields: Sendable {
        public let httpProxy = Field<String?>(
            "httpProxy", "The proxy for HTTP, such as http://proxy.example.com:3128.", .length(1...1024))
        public let httpsProxy = Field<String?>(
            "httpsProxy", "The proxy for HTTPS, if it is not the same.", .length(1...1024))
        public let noProxy = Field<[String]>(
            "noProxy",
            "Further domains, IP addresses and address ranges that are reached directly. Those of the host and its "
                + "cluster always are.",
            .count(0...128))
        public let credentialsFrom = Field<SecretName?>(
            "credentialsFrom", "A Secret with the keys `username` and `password`.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Whether there is a proxy. An empty object only hides the proxy of the properties below it.
    public var isSet: Bool { self.httpProxy != nil || self.httpsProxy != nil }

    /// Returns the proxy through which the agent opens a tunnel to a server; `nil` if it connects directly. The agent
    /// speaks plain HTTP with a proxy.
    ///
    /// - Parameter server: A DNS name or an IP address.
    public func url(for server: String) -> ServerURL? {
        guard !self.noProxy.contains(where: { Self.exception($0, covers: server) }) else { return nil }
        return [self.httpsProxy, self.httpProxy].compactMap { $0.flatMap(ServerURL.init(root:)) }.first { !$0.isHTTPS }
    }

    /// Matches as Go's `httpproxy` does: `example.com` covers that name and its subdomains, `.example.com` only those.
    private static func exception(_ entry: String, covers server: String) -> Bool {
        if let address = IPAddress(server) {
            return IPAddress(entry) == address || IPAddressRange(entry)?.contains(address) == true
        }
        let (domain, name) = (entry.lowercased().trimmingPrefix("*"), server.lowercased())
        return name == domain || name.hasSuffix(domain.hasPrefix(".") ? String(domain) : ".\(domain)")
    }

    /// Returns the proxy with credentials in its URLs instead of the name of a Secret.
    ///
    /// - Parameter credentials: `user:password`, percent-encoded.
    public func with(credentials: String) -> SiteProxy {
        func adding(to text: String?) -> String? {
            guard var url = text.flatMap(ServerURL.init(root:)) else { return text }
            url.credentials = credentials
            return url.proxySetting
        }
        var proxy = self
        proxy.credentialsFrom = nil
        proxy.httpProxy = adding(to: self.httpProxy)
        proxy.httpsProxy = adding(to: self.httpsProxy)
        return proxy
    }
}
