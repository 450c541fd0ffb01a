import CorbelAPI
import Effects
import KubeClient
import Synchronization
import TestSupport
import Testing

@testable import SiteServices

@Suite("Credentials for joining hosts", .timeLimit(.minutes(1)))
struct JoinPublisherTests {
    private static let ca = ["/etc/kubernetes/pki/ca.crt": "CA"]

    /// Returns a list with a joining worker, or with its cluster.
    private static func list(for url: String, cluster: JSONValue) -> JSONValue {
        var machine = HostMachine(namespace: "default", name: "edge-w")
        (machine.clusterName, machine.hostName, machine.role) = ("edge", "w", .worker)
        return ["items": [url.contains("/hostmachines") ? machine.json : cluster]]
    }

    @Test("Credentials that cannot be read are published anew, for one node", arguments: ["", #"{"caBundle"#, "{}"])
    func republishesUnreadableCredentials(present: String) async throws {
        let cluster = EdgeCluster(namespace: "default", name: "edge").json
        var secret = Secret(namespace: "default", name: ObjectName.joinSecret("edge"))
        secret.json["data", "worker"] = .string(Base64.encode(Array(present.utf8)))
        let held = Mutex(secret.json)
        let host = try TestHost(files: Self.ca, commands: RecordedCommands(.exited(0), output: TestHost.kubeconfig)) {
            request in
            if request.method == "PUT" {
                let update = try JSONValue(parsing: request.body)
                held.withLock { $0 = update }
            }
            return HTTPResponse(
                request.url.contains("/secrets/") ? held.withLock { $0 } : Self.list(for: request.url, cluster: cluster)
            )
        }
        let site = KubeClient(
            server: "https://127.0.0.1:6444", httpClient: host.httpClient, registry: .site, userAgent: "test")
        let publisher = JoinPublisher(
            namespace: "default", address: "192.0.2.11", effects: host.effects, site: site, logger: host.logger)
        try await runTogether([
            { try await host.run([publisher]) }, { [time = host.time] in await time.waitForSleeper() },
        ])
        let text = held.withLock { $0["data", "worker"]?.stringValue }
        let bytes = try #require(text.flatMap(Base64.decode))
        let tokens = try JoinMaterial(json: try JSONValue(parsing: bytes)).tokens?.byHost
        #expect(tokens?.mapValues { JoinMaterial.Certificate(text: $0)?.certificate } == ["w": [2]])
        #expect(host.commands.lines.map { $0.hasSuffix(" --client-name=system:node:w") } == [true])
        #expect(host.commands.lines.allSatisfy { !$0.contains("bootstrappers") })
    }

    @Test("A worker of K3s gets a bootstrap token, and never the servers' token")
    func publishesTokens() async throws {
        let cluster = EdgeCluster(namespace: "default", name: "edge").json
        let held = Mutex(Secret(namespace: "default", name: ObjectName.joinSecret("edge")).json)
        let files = ["/etc/kubernetes/k3s/role": "", "/var/lib/rancher/k3s/server/token": "secret"]
        let host = try TestHost(files: files, commands: RecordedCommands(.exited(0), output: "K10a\n")) { request in
            if request.method == "PUT" {
                let update = try JSONValue(parsing: request.body)
                held.withLock { $0 = update }
            }
            return HTTPResponse(
                request.url.contains("/secrets/") ? held.withLock { $0 } : Self.list(for: request.url, cluster: cluster)
            )
        }
        let site = KubeClient(
            server: "https://127.0.0.1:6444", httpClient: host.httpClient, registry: .site, userAgent: "test")
        let publisher = JoinPublisher(
            namespace: "default", address: "192.0.2.11", effects: host.effects, site: site, logger: host.logger)
        try await runTogether([
            { try await host.run([publisher]) }, { [time = host.time] in await time.advance(by: .seconds(2)) },
        ])
        #expect(host.commands.lines.count == 2)
        for (role, count) in [("worker", 0), ("control-plane", 1)] {
            let text = held.withLock { $0["data", role]?.stringValue }
            let material = try JoinMaterial(json: try JSONValue(parsing: text.flatMap(Base64.decode) ?? []))
            #expect(material.tokens?.byHost == ["*": "K10a"])
            #expect(material.files.count == count)
        }
    }

    @Test("A wrong mode of a file is an error, and does not end the agent", arguments: [-1, 70_000])
    func rejectsInvalidFileMode(mode: Int) throws {
        let file: JSONValue = ["path": "ca.crt", "content": "AA==", "mode": JSONValue(mode)]
        let json: JSONValue = ["files": [file]]
        let error = #expect(throws: StatusError.self) { try JoinMaterial(json: json) }
        #expect(error?.message.hasPrefix("join.files[0].mode: ") == true)
    }

    @Test("If kubeadm keeps failing, the leader tries again, and reports it once")
    func logsFailingKubeadmOnce() async throws {
        let cluster = EdgeCluster(namespace: "default", name: "edge").json
        let host = try TestHost(
            files: Self.ca, commands: RecordedCommands(.exited(1), errorOutput: "ca.key is missing")
        ) { request in
            if request.url.contains("/secrets/") { throw StatusError(.notFound, "there is no such Secret") }
            return HTTPResponse(Self.list(for: request.url, cluster: cluster))
        }
        let site = KubeClient(
            server: "https://127.0.0.1:6444", httpClient: host.httpClient, registry: .site, userAgent: "test")
        let log = RecordedLog()
        let publisher = JoinPublisher(
            namespace: "default", address: "192.0.2.11", effects: host.effects, site: site, logger: log.logger)
        try await runTogether([
            { try await host.run([publisher], logger: log.logger) },
            { [time = host.time] in for _ in 0..<3 { await time.advance(by: .seconds(2)) } },
        ])
        #expect(host.commands.lines.count == 4)
        #expect(
            log.messages == [
                "a component has failed component=join material error=kubeadm kubeconfig user: ca.key is missing"
            ])
    }
}
