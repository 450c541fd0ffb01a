import CorbelAPI
import HostRegistration
import PKI
import ResourceClient
import Testing

@Suite("Which names a registration token can take")
struct TokenLimitTests {
    private let hub: InMemoryHub

    init() async throws {
        hub = try await InMemoryHub()
        var cluster = EdgeCluster(namespace: "default", name: "bank")
        cluster.spec = [
            "profiles": [["name": "base", "version": "1.0.0"]],
            "pools": [["name": "main", "role": "control-plane", "hosts": ["bank-a"], "spares": ["bank-b"]]],
        ]
        _ = try await hub.client.create(cluster, by: "test")
        _ = try await hub.client.create(EdgeHost(namespace: "default", name: "announced"), by: "test")
        _ = try await hub.approvedHost("approved")
    }

    /// 201 has a certificate, and 202 waits for a user.
    private static let cases: [(limit: JSONValue, name: String, status: Int)] = [
        ([:], "kiosk", 201), ([:], "bank-a", 202), ([:], "bank-b", 202), ([:], "announced", 202),
        ([:], "approved", 401), (["hostNames": ["kiosk"]], "kiosk", 201), (["hostNames": ["kiosk"]], "bank-a", 401),
        (["hostNames": ["kiosk"]], "announced", 202), (["hostNames": ["kiosk"]], "approved", 401),
        (["hostNames": ["bank-a"]], "bank-a", 201), (["hostNames": ["announced"]], "announced", 201),
        (["hostNames": ["approved"]], "approved", 201), (["clusterName": "bank"], "bank-a", 201),
        (["clusterName": "bank"], "bank-b", 201), (["clusterName": "bank"], "kiosk", 401),
        (["clusterName": "shop"], "bank-a", 401), (["clusterName": "bank", "hostNames": ["bank-b"]], "bank-a", 401),
    ]

    @Test("An awaited name needs a token that is limited to it, however often a host tries", arguments: cases)
    func admits(limit: JSONValue, name: String, status: Int) async throws {
        let token = try await hub.token(limit)
        let key = PrivateKey()
        for _ in 1...3 { #expect(try await hub.register(name, key, token: token).status == status) }
    }

    @Test("Nothing vouches for the key of a host that waits for an awaited name, so its approval needs the code")
    func recordsNoKey() async throws {
        let key = PrivateKey()
        _ = try await hub.register("bank-a", key, token: hub.token())
        let host = try await hub.host("bank-a")
        #expect(host.signingRequestDigest == nil && host.registrationToken == nil)
        #expect(try await hub.register("bank-a", key, token: hub.token(["clusterName": "bank"])).status == 201)
    }
}
