import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import HostRegistration
import HubSync
import KubeClient
import Networking
import PKI
import ResourceClient
import Revisions
import TestSupport
import Testing

/// Two `corbel serve` processes with one etcd: the host's session is at one, and the user at the other.
@Suite("Connections and dry runs through any hub", .timeLimit(.minutes(5)))
struct HubForwardingTests {
    private static let cluster = EdgeCluster.key(namespace: "default", name: "shop")
    private static let report = SiteWorkloads(omittedBecause: "the host has responded")

    @Test("A user reaches a site through another hub than its host, and learns when the host's hub is gone")
    func reachesSiteAtOtherHub() async throws {
        try await EtcdMembers.with(1) { etcd in
            try await ScratchDirectory.with { directory in
                let options = ["--store", etcd.address]
                _ = try await ServeProcess.run(in: directory + "/one", options: options) { first in
                    try await ServeProcess.run(in: directory + "/two", options: options + [first.keyOption]) { second in
                        let host = try await createHost(at: first)
                        try await runTogether([{ try await runHost(host, at: first.url) }, { try await use(second) }])
                        first.send(SIGKILL)
                        _ = try await eventually("the hub is gone") { kill(first.pid, 0) == 0 ? nil : true }
                        let error = await #expect(throws: StatusError.self) { try await connect(at: second) }
                        #expect(error?.message.hasPrefix("no control-plane host of shop") == true)
                        second.send(SIGTERM)
                    }
                }
            }
        }
    }

    @Test("A hub without a shared store refuses --advertise-address")
    func refusesAddressWithoutStore() async throws {
        try await ScratchDirectory.with { directory in
            let options = ["--advertise-address", "127.0.0.1:7443"]
            let ended = try await ServeProcess.run(in: directory + "/data", options: options) { $0.send(SIGKILL) }
            #expect(Corbel.CommandOutput(ended).errors.contains("can only be used with --store"))
        }
    }

    // MARK: The user

    private func connect(at hub: ServeProcess) async throws -> ByteConnection {
        try await hub.client().connect(.user, to: Self.cluster, id: SystemRandom().uuid())
    }

    private func use(_ hub: ServeProcess) async throws {
        let connection = try await eventually("the host is connected") { try? await connect(at: hub) }
        #expect(try await connection.send([1, 2, 3]))
        var received: [UInt8] = []
        for try await chunk in connection.received { received += chunk }
        #expect(received == [3, 2, 1])
        let url = hub.url + "/plan/v1/namespaces/default/workloads"
        let workloads = try await post(["name": "shop"], to: url, try await hub.httpClient())
        #expect(workloads == Self.report.json)
    }

    private func post(_ body: JSONValue, to url: String, _ http: TLSHTTPClient) async throws -> JSONValue {
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        let response = try await http.send(HTTPRequest("POST", url, headers: headers, body: body.encoded), limit: 4096)
        #expect(response.status == 200, "\(url)")
        return try JSONValue(parsing: response.body)
    }

    // MARK: The host

    /// Creates the cluster and its control-plane host, and returns a client with the host's certificate.
    private func createHost(at hub: ServeProcess) async throws -> TLSHTTPClient {
        let client = try await hub.reconcilingClient()
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "paused": true, "profiles": [["name": "infra", "version": "1.0.0"]],
            "pools": [["name": "masters", "role": "control-plane", "hosts": ["m1"]]],
        ]
        _ = try await client.create(cluster, by: "test")
        var host = EdgeHost(namespace: "default", name: "m1")
        (host.isApproved, host.consumerCluster) = (true, "shop")
        host = try await client.create(host, by: "test")
        func pem(_ name: String) async throws -> PEM {
            PEM(bytes: try await LinuxFiles().read("\(hub.dataDirectory)/pki/\(name)", limit: 1 << 16))
        }
        let user = HostIdentity(namespace: "default", name: "m1").user(uid: host.uid)
        let issued = try await CertificateAuthority(certificate: pem("hosts.pem"), privateKey: pem("hosts.key")).issue(
            .client(user.name, organizations: user.groups), now: SystemClock().now, validity: .seconds(3600),
            random: SystemRandom())
        let identity = try await ClientIdentity(
            caBundle: pem("ca.pem").bytes, certificate: issued.certificate.bytes,
            privateKey: issued.privateKey.pem.bytes)
        return try TLSHTTPClient(identity, connectTimeout: ServeProcess.startTimeout)
    }

    private func runHost(_ http: TLSHTTPClient, at url: String) async throws {
        let session = try await http.open(HTTPRequest("GET", url + HubMessage.sessionPath))
        var pending: [UInt8] = []
        for try await chunk in session.body {
            pending += chunk
            while let end = pending.firstIndex(of: UInt8(ascii: "\n")) {
                let message = HubMessage(json: try JSONValue(parsing: Array(pending[..<end])))
                pending.removeFirst(end + 1)
                // A claim fails until the host's hub has seen the Lease of the other. The user then tries again.
                if let message { try? await respond(to: message, http, at: url) }
            }
        }
        throw StatusError(.gone, "the session has ended with the status \(session.status)")
    }

    private func respond(to message: HubMessage, _ http: TLSHTTPClient, at url: String) async throws {
        switch message {
        case .connect(_, let id):
            let client = KubeClient(server: url, httpClient: http, registry: .hub)
            let connection = try await client.connect(.host, to: Self.cluster, id: id)
            var chunks = connection.received.makeAsyncIterator()
            if let chunk = try await chunks.next() { _ = try await connection.send(Array(chunk.reversed())) }
            // The connection ends with its stream.
            withExtendedLifetime(connection) {}
        case .dryRun(let id):
            let request = try await post(["id": .string(id)], to: url + DryRunVerdict.path, http)
            #expect(request["workloads"] == true)
            _ = try await post(["id": .string(id), "workloads": Self.report.json], to: url + DryRunVerdict.path, http)
        default: break
        }
    }
}
