import APICore

/// A host and a TCP port, written `host:port` or, for an IPv6 address, `[address]:port`.
public struct SocketEndpoint: Sendable, Hashable {
    /// An IP address or a name, without brackets.
    public var host: String
    /// The port, 0 to 65535; a listener takes 0 for any free port.
    public var port: Int

    /// - Precondition: The host is not empty, and the port is from 0 to 65535.
    public init(host: String, port: Int) {
        precondition(!host.isEmpty && (0...65535).contains(port), "an endpoint is a host and a port up to 65535")
        self.host = host
        self.port = port
    }

    /// - Throws: `invalid`, quoting the text and the expected format.
    public init(_ text: String) throws {
        guard let colon = text.lastIndex(of: ":"), let port = Self.port(text[text.index(after: colon)...]),
            let host = Self.host(text[..<colon])
        else {
            throw EffectError(
                .invalid, "\"\(text)\" is not host:port, such as 192.0.2.7:6443, host-1:6443 or [2001:db8::7]:6443")
        }
        self.init(host: host, port: port)
    }

    /// Reads the URL of an HTTP proxy, `http://host:port`; returns `nil` for any other, and for one with a password.
    public init?(proxy url: String) {
        guard let parsed = ServerURL(url), parsed.scheme == "http", parsed.target.isEmpty,
            url.hasSuffix(":\(parsed.port)")
        else { return nil }
        self.init(host: parsed.host, port: parsed.port)
    }

    private static func port(_ text: Substring) -> Int? {
        guard (1...5).contains(text.utf8.count), text.utf8.allSatisfy(\.isDigit) else { return nil }
        return Int(text).flatMap { $0 <= 65535 ? $0 : nil }
    }

    private static func host(_ text: Substring) -> String? {
        let isBracketed = text.hasPrefix("[") && text.hasSuffix("]")
        let host = isBracketed ? text.dropFirst().dropLast() : text
        let isPlain = !host.isEmpty && !host.contains { $0.isWhitespace || $0 == "[" || $0 == "]" || $0 == "/" }
        // Only an IPv6 address contains colons, and without brackets its end is ambiguous.
        return isPlain && host.contains(":") == isBracketed ? String(host) : nil
    }
}

extension SocketEndpoint: CustomStringConvertible {
    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
