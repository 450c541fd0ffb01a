import CorbelAPI
import Effects
import EffectsLinux
import Networking
import TestSupport
import Testing

@Suite("Requests on behalf of tenants")
struct RemoteHTTPClientTests {
    @Test(
        "Only public addresses and the administrator's networks can be reached",
        arguments: [
            ("93.184.215.14", true), ("2606:2800::1", true), ("10.0.5.9", true), ("10.0.6.9", false),
            ("127.0.0.1", false), ("0.0.0.0", false), ("169.254.169.254", false), ("::1", false),
            ("::ffff:127.0.0.1", false), ("64:ff9b::a00:1", false), ("fd00::1", false),
        ])
    func limitsDestinations(address: String, isAllowed: Bool) async throws {
        for proxy in [nil, SocketEndpoint(host: "proxy.example", port: 3128)] {
            let client = RemoteHTTPClient(ClientIdentity(proxy: proxy), policy: .resolvingNames(to: address)) {
                #expect($0.proxy?.host ?? $0.hosts["charts.example"] == address)
                return ScriptedHTTPClient { _ in HTTPResponse(status: 200) }
            }
            let response = try? await client.send(HTTPRequest("GET", "https://Charts.example/"), limit: 10)
            #expect((response != nil) == isAllowed)
        }
    }

    @Test("No spelling reaches loopback", arguments: ["localhost", "127.1", "2130706433", "0x7f000001"])
    func resolvesNames(host: String) async {
        let policy = DestinationPolicy(allowing: [], commands: SubprocessRunner())
        await #expect(throws: StatusError.self) { try await policy.address(of: host) }
    }

    @Test(
        "A URL that other parsers could misread is an error before any connection",
        arguments: [
            "127.0.0.1:99999", "127.0.0.1:0", "a:", "a:-1", "", "a@b", #"a\b"#, "[::1%25lo]", "::1", "-a", "a%2e",
        ])
    func refusesURL(server: String) async throws {
        let error = await #expect(throws: StatusError.self) {
            try await TLSHTTPClient(ClientIdentity()).send(HTTPRequest("GET", "https://\(server)/"), limit: 10)
        }
        #expect(error?.reason == .invalid)
    }

    // The kernel refuses TCP to a multicast address, and sends nothing.
    @Test(
        "A failed connection is explained without the names of a library",
        arguments: [
            ("https://224.0.0.1/", "Network is unreachable"), ("https://127.0.0.1:1/", "nothing is listening there"),
            ("https://localhost:1/", "nothing is listening there"),
            ("https://nobody.invalid/", "its name cannot be resolved"),
        ])
    func explainsFailure(url: String, reason: String) async throws {
        let client = try TLSHTTPClient(ClientIdentity(), retriesConnections: false)
        let error = await #expect(throws: StatusError.self) {
            try await client.send(HTTPRequest("GET", url), limit: 10)
        }
        #expect(error?.message == "\(url) cannot be reached: \(reason)")
        await client.shutdown()
    }
}
