import CorbelAPI
import Testing

@Suite("Site properties")
struct SitePropertiesTests {
    private static let invalid: [(JSONValue, String)] = [
        (["proxy": ["httpProxy": "proxy.example:3128"]], "proxy.httpProxy"),
        (["proxy": ["httpProxy": "http://proxy.example:0"]], "proxy.httpProxy"),
        (["proxy": ["httpProxy": "http://ada:hunter2@proxy.example"]], "proxy.httpProxy"),
        (["proxy": ["httpsProxy": "https://proxy.example"]], "proxy.httpsProxy"),
        (["proxy": ["noProxy": ["a.example"]]], "proxy.httpProxy"),
        (["proxy": ["httpProxy": "http://p", "noProxy": ["a,b"]]], "proxy.noProxy[0]"),
        (["caCertificates": ["-----BEGIN CERTIFICATE-----\nMIIBAAAA\n-----END CERTIFICATE-----"]], "caCertificates[0]"),
        (["ntpServers": ["a\nFallbackNTP=b"]], "ntpServers[0]"),
        (["nameservers": ["dns.example"]], "nameservers[0]"),
        (["interfaces": [["name": "../x"]]], "interfaces[0].name"),
        (["interfaces": [["name": "e0", "addresses": ["192.0.2.7"]]]], "interfaces[0].addresses[0]"),
        (
            ["interfaces": [["name": "e0", "addresses": ["10.0.0.7/24"], "gateway": "10.0.1.1"]]],
            "interfaces[0].gateway"
        ),
        (["interfaces": [["name": "b", "bond": ["ports": ["e0"]]], ["name": "e0"]]], "interfaces[0].bond.ports[0]"),
        (["interfaces": [["name": "v", "vlan": ["id": 7, "link": "v"]]]], "interfaces[0].vlan.link"),
    ]

    @Test("An error names the invalid field, and no password", arguments: invalid)
    func refuses(json: JSONValue, field: String) {
        let problems = SiteProperties(json: json).problems(at: "site", allowsCredentials: false)
        #expect(problems.map(\.field) == ["site.\(field)"])
        #expect(!problems.description.contains("hunter2"))
    }

    @Test(
        "The agent uses the proxy that speaks plain HTTP, unless the server is an exception",
        arguments: [
            ("hub.example", false), ("a.hub.example", false), ("myhub.example", true), ("inner.test", true),
            ("A.inner.test", false), ("10.1.2.3", false), ("192.0.2.1", true),
        ])
    func choosesProxy(server: String, usesProxy: Bool) {
        let proxy = SiteProxy(json: [
            "httpProxy": "http://[2001:db8::1]/", "httpsProxy": "https://tls.example",
            "noProxy": ["hub.example", "*.inner.test", "10.0.0.0/8"],
        ])
        #expect(proxy.url(for: server)?.proxySetting == (usesProxy ? "http://[2001:db8::1]:80" : nil))
    }

    @Test("A property replaces the one below it as a whole, even if it is empty")
    func overlays() {
        let own = SiteProperties(json: ["proxy": ["httpProxy": "http://a:b@p"], "ntpServers": ["a"]])
        let result = SiteProperties(json: ["proxy": [:], "nameservers": ["192.0.2.53"]]).laid(over: own)
        #expect(result.json == ["proxy": [:], "ntpServers": ["a"], "nameservers": ["192.0.2.53"]])
    }
}
