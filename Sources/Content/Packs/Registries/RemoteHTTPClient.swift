import CorbelAPI
import Effects

/// Sends requests only over TLS, and not to the hub's own machine or its link-local network. The users of a project
/// choose the URLs, and so do the registries that they name.
///
/// A DNS name may still resolve to such an address, but then the service there lacks a certificate for that name.
struct RemoteHTTPClient: HTTPClient {
    let base: any HTTPClient

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try Self.check(request.url)
        return try await base.send(request, limit: limit)
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream {
        try Self.check(request.url)
        return try await base.open(request)
    }

    /// Returns the host and the port of a URL.
    static func authority(of url: String) -> String {
        url.drop { $0 != "/" }.dropFirst(2).prefix { !"/?#".contains($0) }.lowercased()
    }

    /// Whether a name or an address is that of loopback or of a link-local network.
    static func isLocal(_ host: String) -> Bool {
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

    private static func check(_ url: String) throws(StatusError) {
        let server = authority(of: url)
        guard url.hasPrefix("https://"), !server.contains("@"), !server.contains("%") else {
            throw StatusError(.forbidden, "the hub fetches packs only from https:// URLs without a user name")
        }
        let host = server.hasPrefix("[") ? server.dropFirst().prefix { $0 != "]" } : server.prefix { $0 != ":" }
        guard !isLocal(String(host)) else {
            throw StatusError(.forbidden, "\(server): the hub fetches no packs from loopback or link-local addresses")
        }
    }
}
