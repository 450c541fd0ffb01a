/// An absolute URL of a server: `SCHEME://[CREDENTIALS@]HOST[:PORT][/PATH][?QUERY]`.
///
/// It accepts less than RFC 3986 does, so that curl, virsh and the HTTP client all find the host that was checked.
public struct ServerURL: Sendable, Hashable {
    private static let defaultPorts = [
        "https": 443, "http": 80, "oci": 443, "smtp": 25, "smtps": 465, "qemu+tls": 16514,
    ]

    /// One of `https`, `http`, `oci`, `smtp`, `smtps` and `qemu+tls`.
    public let scheme: String
    /// `user:password`, percent-encoded.
    public var credentials: String?
    /// A name in lower case, or an IP address without brackets.
    public let host: String
    /// From 1 to 65535; that of the scheme if the text has none.
    public let port: Int
    /// The path and the query, as they were written.
    public let target: String

    /// Returns `nil` if the text is not such a URL, or has credentials that are not allowed.
    public init?(_ text: String, allowsCredentials: Bool = false) {
        let bytes = Array(text.utf8)
        guard bytes.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }), let colon = bytes.firstIndex(of: UInt8(ascii: ":")),
            bytes[colon...].starts(with: "://".utf8)
        else { return nil }
        scheme = String(repairing: bytes[..<colon])
        var server = bytes[(colon + 3)...].prefix { !"/?#".utf8.contains($0) }
        target = String(repairing: bytes[server.endIndex...])
        if let at = server.lastIndex(of: UInt8(ascii: "@")) {
            guard allowsCredentials, Self.areCredentials(server[..<at]) else { return nil }
            credentials = String(repairing: server[..<at])
            server = server[(at + 1)...]
        }
        guard var port = Self.defaultPorts[scheme] else { return nil }
        if server.last != UInt8(ascii: "]"), let last = server.lastIndex(of: UInt8(ascii: ":")) {
            let digits = server[(last + 1)...]
            guard digits.allSatisfy(\.isDigit), let number = UInt16(String(repairing: digits)), number > 0 else {
                return nil
            }
            (port, server) = (Int(number), server[..<last])
        }
        guard let host = Self.host(server) else { return nil }
        (self.host, self.port) = (host, port)
    }

    /// Reads the URL of a hub or a proxy: `https` or `http`, perhaps with credentials, and without a path.
    public init?(root text: String) {
        self.init(text, allowsCredentials: true)
        guard scheme == "https" || scheme == "http", target.isEmpty || target == "/" else { return nil }
    }

    private static func host(_ bytes: ArraySlice<UInt8>) -> String? {
        if bytes.first == UInt8(ascii: "["), bytes.last == UInt8(ascii: "]") {
            let address = String(repairing: bytes.dropFirst().dropLast())
            return IPAddress(address)?.bytes.count == 16 ? address.lowercased() : nil
        }
        // A leading dash would make the name an option of a program.
        guard (1...254).contains(bytes.count), isAlphanumeric(bytes.prefix(1), or: ""), isAlphanumeric(bytes, or: "-._")
        else { return nil }
        return String(repairing: bytes).lowercased()
    }

    private static func areCredentials(_ bytes: ArraySlice<UInt8>) -> Bool {
        let escapes = bytes.split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false).dropFirst()
        return !bytes.isEmpty && isAlphanumeric(bytes, or: "-._~!$&*+,;=:%")
            && escapes.allSatisfy { $0.prefix(2).count(where: "0123456789abcdefABCDEF".utf8.contains) == 2 }
    }

    private static func isAlphanumeric(_ bytes: ArraySlice<UInt8>, or others: String) -> Bool {
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        return bytes.allSatisfy { $0.isDigit || letters.contains($0 | 0x20) || others.utf8.contains($0) }
    }

    private var bracketedHost: String { host.contains(":") ? "[\(host)]" : host }

    public var isHTTPS: Bool { scheme == "https" }

    /// Whether the host is written as this machine. Other names may resolve to it too.
    public var isLoopback: Bool {
        host == "localhost" || host == "::1" || host.hasPrefix("127.") && IPAddress(host) != nil
    }

    /// The host, with the port unless that is the scheme's.
    public var authority: String { port == Self.defaultPorts[scheme] ? bracketedHost : "\(bracketedHost):\(port)" }

    /// The scheme and the authority, which never have a secret.
    public var origin: String { "\(scheme)://\(authority)" }

    /// The URL without its credentials.
    public var text: String { origin + target }

    /// The value for `HTTP_PROXY`: with the credentials, and always with a port, since curl's default is 1080.
    public var proxySetting: String { "\(scheme)://\(credentials.map { "\($0)@" } ?? "")\(bracketedHost):\(port)" }

    /// Returns the URL that a link in the response to this URL stands for; `nil` if it is not valid.
    public func resolving(_ reference: String) -> ServerURL? {
        if reference.hasPrefix("//") { return ServerURL("\(scheme):\(reference)") }
        if reference.hasPrefix("/") { return ServerURL(origin + reference) }
        if reference.prefix(while: { $0 != "/" && $0 != "?" }).contains(":") { return ServerURL(reference) }
        let path = target.prefix { $0 != "?" }
        return ServerURL("\(origin)\(path[..<(path.lastIndex(of: "/") ?? path.endIndex)])/\(reference)")
    }

    /// Returns ``text`` with more pairs in its query.
    public func adding(query: String) -> String { text + (target.contains("?") ? "&" : "?") + query }
}
