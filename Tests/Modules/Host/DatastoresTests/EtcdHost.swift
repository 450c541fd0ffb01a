import CorbelAPI
import Datastores
import Distributions
import Effects
import TestSupport

/// A control-plane host of a kubeadm cluster, whose etcd responses and programs are scripted by a test.
struct EtcdHost {
    static let name = "host-1"
    static let address = "192.0.2.11"
    static let memberFiles = [
        "/var/lib/etcd/member/wal": "", "/etc/kubernetes/pki/etcd/ca.crt": "ca",
        "/etc/kubernetes/pki/etcd/healthcheck-client.crt": "client",
        "/etc/kubernetes/pki/etcd/healthcheck-client.key": "key",
    ]

    let time = ManualClock()
    let files: MemoryFiles
    let commands: any CommandRunner
    let httpClient: ScriptedHTTPClient

    init(
        files: [String: String] = EtcdHost.memberFiles, commands: any CommandRunner = RecordedCommands(.exited(0)),
        responses: @escaping @Sendable (HTTPRequest) async throws -> HTTPResponse = { _ in HTTPResponse(status: 200) }
    ) {
        self.files = MemoryFiles(files)
        self.commands = commands
        httpClient = ScriptedHTTPClient(responses)
    }

    func client(at address: String = EtcdHost.address) -> any Datastore {
        let effects = DatastoreEffects(files: files, commands: commands, time: time) { [httpClient] _ in httpClient }
        return Kubeadm().datastore.client(at: address, effects: effects)
    }
}

extension HTTPResponse {
    init(_ json: JSONValue, status: Int = 200) { self.init(status: status, body: json.encoded) }
}
