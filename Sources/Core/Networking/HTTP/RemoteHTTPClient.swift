public import APICore
public import Effects

/// Sends requests only over TLS, and not to the hub's own machine or its link-local network. It is for URLs that a
/// tenant chooses, or a server that the tenant names: those of pack registries and of identity providers.
///
/// A DNS name may still resolve to such an address, but then the service there lacks a certificate for that name.
public struct RemoteHTTPClient: HTTPClient {
    private let base: any HTTPClient

    public init(base: any HTTPClient) { self.base = base }

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try Self.check(request.url)
        return try await base.send(request, limit: limit)
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream {
        try Self.check(request.url)
        return try await base.open(request)
    }

    /// Returns the host and the port of a URL.
    public static func authority(of url: String) -> String {
        url.drop { $0 != "/" }.dropFirst(2).prefix { !"/?#".contains($0) }.lowercased()
    }

    /// Whether a name or an address is that of loopback or of a link-local network.
    public static func isLocal(_ host: String) -> Bool {
        guard var bytes = IPAddress(host)?.bytes else {
            // Resolvers also read numbers such as `127.1` and `0x7f000001` as addresses.
            let last = host.lowercased().split(separator: ".").last ?? ""
            return last == "localhost" || last.first?.isLetter != true || host.contains(":")
        }
        // IPv4 addresses within IPv6 ones, as well as `::` and `::1`.
        if bytes.count == 16, bytes.prefix(10).allSatisfy({ $0 == 0 }) { bytes = Array(bytes.suffix(4)) }
        if bytes.count == 16 { return bytes[0] == 0xFE && bytes[1] & 0xC0 == 0x80 }
        return bytes[0] == 0 || bytes[0] == 127 || bytes.starts(with: [169, 254])
    }

    /// - Throws: `forbidden` if no request may be sent to this URL.
    public static func check(_ url: String) throws(StatusError) {
        let server = authority(of: url)
        guard url.hasPrefix("https://"), !server.contains("@"), !server.contains("%") else {
            throw StatusError(.forbidden, "the hub sends requests only to https:// URLs without a user name")
        }
        let host = server.hasPrefix("[") ? server.dropFirst().prefix { $0 != "]" } : server.prefix { $0 != ":" }
        guard !isLocal(String(host)) else {
            throw StatusError(.forbidden, "\(server): the hub sends no requests to loopback or link-local addresses")
        }
    }
}
