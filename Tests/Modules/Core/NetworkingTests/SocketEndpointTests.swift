import Effects
import Testing

@Suite("SocketEndpoint")
struct SocketEndpointTests {
    @Test(
        "An endpoint survives a round trip through text",
        arguments: [
            ("192.0.2.7:6443", "192.0.2.7", 6443), ("host-1.example:0", "host-1.example", 0),
            ("[2001:db8::7]:65535", "2001:db8::7", 65535), ("[::1]:80", "::1", 80),
        ])
    func roundTripsThroughText(text: String, host: String, port: Int) throws {
        let endpoint = try SocketEndpoint(text)
        #expect(endpoint == SocketEndpoint(host: host, port: port))
        #expect(endpoint.description == text)
    }

    @Test(
        "Malformed text is refused, and quoted in the error",
        arguments: [
            "", ":", "host", "host:", ":80", "host:65536", "host:+80", "host:-1", "host:8o", "host:000080",
            "2001:db8::7:443", "[2001:db8::7]", "[2001:db8::7]443", "[]:80", "[host]:80", "a b:80", "host/path:80",
            "[::1:80", "::1]:80", "host:٨٠",
        ])
    func rejectsMalformedText(text: String) throws {
        let error = try #require(throws: EffectError.self) { try SocketEndpoint(text) }
        #expect(error.code == .invalid)
        #expect(error.message.contains("\"\(text)\""))
    }
}
