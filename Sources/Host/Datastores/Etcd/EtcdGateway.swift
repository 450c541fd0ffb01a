import CorbelAPI
import Distributions
import Effects
import Etcd
import HostStateMachine

/// Reaches a member through its JSON gateway, with the certificates on this host.
struct EtcdGateway: EtcdAPI {
    let layout: EtcdLayout
    let effects: DatastoreEffects
    let url: String

    func members() async throws -> [DatastoreMember] {
        try await call("list the members") { try await $0.members() }.map { member in
            DatastoreMember(
                id: Self.hexadecimal(member.id), name: member.name,
                address: Self.host(of: member.clientURL ?? member.peerURL), isVoter: !member.isLearner)
        }
    }

    func status() async throws -> EtcdStatus {
        EtcdStatus(json: try await call("read the status") { try await $0.status() })
    }

    func quota() async throws -> Int64 { try await Self.quota(at: "\(url)/metrics", through: httpClient()) }

    func readWithQuorum() async throws { try await call("read with a quorum") { try await $0.readWithQuorum() } }

    func remove(_ id: String) async throws {
        try await call("remove the member \(id)") { try await $0.removeMember(Self.decimal(id)) }
    }

    func moveLeader(to id: String) async throws {
        try await call("make \(id) the leader") { try await $0.moveLeader(to: Self.decimal(id)) }
    }

    private func httpClient() async throws -> any HTTPClient {
        func pem(_ file: String) async throws -> [UInt8] { try await effects.files.read(file, limit: 64 << 10) }
        return try effects.httpClient(
            ClientIdentity(
                caBundle: try await pem(layout.ca), certificate: try await pem(layout.clientCertificate),
                privateKey: try await pem(layout.clientKey)))
    }

    private func call<Value>(_ purpose: String, _ body: (EtcdClient) async throws -> Value) async throws -> Value {
        let client = EtcdClient(try await httpClient(), endpoints: [url], timeout: Self.timeout)
        do {
            return try await body(client)
        } catch let error as StatusError {
            throw HostFailure(.unavailable, "cannot \(purpose) at \(url): \(error.message)")
        }
    }
}
