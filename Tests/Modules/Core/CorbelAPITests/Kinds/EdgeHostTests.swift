import CorbelAPI
import Testing

@Suite("EdgeHost")
struct EdgeHostTests {
    @Test(
        "The state follows from the spec, by precedence, and only a host that has registered is ready",
        arguments: [
            ([:], .unapproved), (["approved": true], .ready),
            (["approved": true, "consumerRef": ["name": "shop-1"]], .inUse),
            (["approved": true, "consumerRef": ["name": "shop-1"], "maintenance": true], .maintenance),
            (["approved": false, "maintenance": true], .unapproved),
            (["approved": true, "consumerRef": ["name": "shop-1"], "maintenance": true, "revoked": true], .revoked),
        ] as [(JSONValue, EdgeHost.State)])
    func derivesStateFromSpec(spec: JSONValue, expected: EdgeHost.State) {
        var host = EdgeHost(namespace: "default", name: "host-1")
        host.spec = spec
        #expect(host.state == (expected == .ready ? .unregistered : expected))
        host.certificateExpiry = Timestamp(seconds: 0)
        #expect(host.state == expected)
    }

    @Test("A user name leads back to the host, unless it only resembles that of one")
    func userName() {
        let key = EdgeHost.key(namespace: "default", name: "host-1")
        #expect(EdgeHost.key(userName: EdgeHost.userName(namespace: "default", name: "host-1")) == key)
        for name in ["corbel:host:default", "corbel:host:default:a:b", "corbel:host::a", "corbel:host:a:", "a:b"] {
            #expect(EdgeHost.key(userName: name) == nil, "\(name)")
        }
    }
}
