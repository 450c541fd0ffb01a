import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import HostStorage
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import SiteServices

/// BIND on the loopback interface, with a zone in which one key may update one name.
private struct NameServer {
    static let secret = Base64.encode(Array("thirty-two bytes of a test's key".utf8))
    private static let program = packageDirectory + "/.build/conformance/bind9/usr/sbin/named"

    let port: Int

    static func run(_ body: @escaping @Sendable (NameServer) async throws -> Void) async throws {
        try await ScratchDirectory.with { directory in
            try await LoopbackPorts.with(1) { ports in
                let server = NameServer(port: ports[0])
                try await server.configure(in: directory)
                try await runTogether([
                    {
                        let command = Command(program, ["-g", "-n", "1", "-c", "\(directory)/named.conf"])
                        let log = try await SubprocessRunner().run(command).errorOutput
                        Issue.record("named has exited: \(String(decoding: log, as: UTF8.self))")
                    },
                    {
                        try await until { try await server.records(of: "ns.edge.test") == ["60 A 127.0.0.1"] }
                        try await body(server)
                    },
                ])
            }
        }
    }

    private func configure(in directory: String) async throws {
        let configuration = """
            options {
                directory "\(directory)"; listen-on port \(port) { 127.0.0.1; }; listen-on-v6 { none; };
                pid-file none; session-keyfile none; recursion no; dnssec-validation no;
            };
            controls { };
            key "shop" { algorithm hmac-sha256; secret "\(Self.secret)"; };
            zone "edge.test" { type primary; file "zone"; update-policy { grant shop name api.edge.test. A AAAA; }; };
            """
        let zone = "$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A 127.0.0.1\n"
        for (name, text) in [("named.conf", configuration), ("zone", zone)] {
            try await LinuxFiles().writeDurably("\(directory)/\(name)", Array(text.utf8), mode: 0o600)
        }
    }

    /// Returns the TTL, type and address of each record of a name, sorted.
    func records(of name: String = "api.edge.test") async throws -> [String] {
        let words = ["-p", "\(port)", "@127.0.0.1", "+tcp", "+noall", "+answer", "+noclass", name, "A", name, "AAAA"]
        let output = try await SubprocessRunner().run(Command("dig", words)).output
        return String(decoding: output, as: UTF8.self).split(separator: "\n")
            .map { $0.split(whereSeparator: \.isWhitespace).dropFirst().joined(separator: " ") }.sorted()
    }
}

@Suite("The dynamic DNS name of the API endpoint", .timeLimit(.minutes(2)))
struct DynamicDNSTests {
    @Test(
        "The name has the ready servers, keeps one through a short failure, and is never empty",
        arguments: [
            ([], [], [1, 2, 3]), ([], [2, 9], [2]), ([], [9], [1, 2, 3]), ([[1, 3]], [], [1, 3]),
            ([[1], [1]], [1, 2], [1, 2]), ([[1], [1], [1]], [1, 2], [1]), ([[], [], []], [1, 2], [1, 2]),
        ] as [([[Int]], [Int], [Int])])
    func choosesAddresses(readyInEachRound: [[Int]], published: [Int], expected: [Int]) {
        func server(_ number: Int) -> SocketEndpoint { SocketEndpoint(host: "192.0.2.\(number)", port: 6443) }
        func addresses(_ numbers: [Int]) -> [IPAddress] { numbers.compactMap { IPAddress(server($0).host) } }
        var readiness = APIServerReadiness()
        for ready in readyInEachRound {
            readiness.record(Dictionary(uniqueKeysWithValues: [1, 2, 3].map { (server($0), ready.contains($0)) }))
        }
        #expect(
            readiness.addresses(among: [3, 1, 2].map(server), published: addresses(published)) == addresses(expected))
    }

    /// Returns an API server with the host, its cluster and the key.
    private static func owner(_ owner: ClusterOwner, _ server: NameServer) async throws -> any ResourceClient {
        let client = try await emptyServer()
        var host = EdgeHost(namespace: "default", name: TestHost.name)
        host.consumerCluster = "shop"
        _ = try await client.create(host, by: "test")
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "profiles": [["name": "base", "version": "1.0.0"]],
            "pools": [["name": "control-plane", "role": "control-plane", "hosts": ["host-1"]]],
            "network": [
                "controlPlaneEndpoint": ["host": "api.edge.test"],
                "dynamicDNS": [
                    "server": "127.0.0.1", "port": JSONValue(server.port), "zone": "edge.test",
                    "keyFrom": ["name": "key"],
                ],
            ],
        ]
        cluster = try await client.create(cluster, by: "test")
        cluster.owner = owner
        _ = try await client.updateStatus(cluster, by: "test")
        try await setKey(NameServer.secret, at: client)
        return client
    }

    private static func emptyServer() async throws -> any ResourceClient {
        let client = APIServer(
            .init(registry: .hub, authorizer: MastersAuthorizer(), version: "1"), store: MemoryStore(),
            clock: ManualClock(), random: CountedRandom()
        ).client(as: UserInfo(name: "admin", groups: [UserInfo.mastersGroup]))
        _ = try await client.create(Namespace(name: "default"), by: "test")
        return client
    }

    private static func setKey(_ text: String, at client: any ResourceClient) async throws {
        var secret = Secret(namespace: "default", name: "key")
        secret.encodedData = ["name": "shop", "secret": text].mapValues { Base64.encode(Array($0.utf8)) }
        _ = try await client.apply(Unstructured(secret), by: "test", force: true)
    }

    private static func leader(
        _ host: TestHost, _ directory: SiteDirectory, site: any ResourceClient, hub: any ResourceClient
    ) -> EndpointPublisher {
        var effects = host.effects
        effects.commands = SubprocessRunner()
        return EndpointPublisher(
            host: EdgeHost.key(namespace: "default", name: TestHost.name), site: site, hub: { hub },
            directory: directory, effects: effects, logger: host.logger)
    }

    @Test("The first host publishes itself before the pivot; a later leader follows the hosts and reports failures")
    func updatesNameServer() async throws {
        try await NameServer.run { server in
            let host = try TestHost(files: [TestHost.adminKubeconfigPath: ""])
            let (directory, empty) = (host.directory, try await Self.emptyServer())
            var leader = Self.leader(host, directory, site: empty, hub: try await Self.owner(.hub, server))
            #expect(try await leader.pass())
            #expect(try await server.records() == ["30 A 192.0.2.11"])

            let site = try await Self.owner(.site, server)
            func pass() async throws -> DynamicDNS.Status? {
                _ = try await leader.pass()
                return try await site.list(EdgeCluster.self).first?.dynamicDNSStatus
            }
            leader = Self.leader(host, directory, site: site, hub: empty)
            let (own, other) = (try SocketEndpoint("192.0.2.11:6443"), try SocketEndpoint("[2001:db8::2]:6443"))
            try await directory.learn(SiteAddress(endpoints: ["\(own)", "\(other)"], caBundle: "CA"))
            await directory.record([own: true, other: true])
            #expect(try await pass()?.json == ["addresses": ["2001:db8::2", "192.0.2.11"]])
            let both = ["30 A 192.0.2.11", "30 AAAA 2001:db8::2"]
            #expect(try await server.records() == both)

            for _ in 0..<APIServerReadiness.failureThreshold { await directory.record([own: false, other: true]) }
            for (key, failure) in [("d3Jvbmc=", "NOTAUTH"), ("not base64!", "needs the entry secret")] {
                try await Self.setKey(key, at: site)
                let status = try #require(try await pass())
                #expect(status.failure?.contains(failure) == true && !status.json.encodedText.contains(key))
                #expect(try await server.records() == both)
            }
            try await Self.setKey(NameServer.secret + "\n", at: site)
            #expect(try await pass()?.json == ["addresses": ["2001:db8::2"]])
            #expect(try await server.records() == ["30 AAAA 2001:db8::2"])
        }
    }
}
