import CorbelAPI
import Distributions
import Effects
import HostStateMachine

/// A member's JSON gateway (https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/), which writes IDs in decimal.
struct EtcdGateway: EtcdAPI {
    let layout: EtcdLayout
    let effects: DatastoreEffects
    let url: String

    func members() async throws -> [DatastoreMember] {
        let json = try await call("cluster/member/list")
        return (json["members"]?.arrayValue ?? []).compactMap { member in
            guard let id = member["ID"]?.stringValue else { return nil }
            // A member that has never started has only peer URLs.
            let urls = ["clientURLs", "peerURLs"].flatMap { member[$0]?.stringList ?? [] }
            return DatastoreMember(
                id: Self.hexadecimal(id), name: member["name"]?.stringValue ?? "",
                address: Self.host(of: urls.first ?? ""), isVoter: member["isLearner"]?.boolValue != true)
        }
    }

    func status() async throws -> EtcdStatus { EtcdStatus(json: try await call("maintenance/status")) }

    func quota() async throws -> Int64 { try await Self.quota(at: "\(url)/metrics", through: httpClient()) }

    func readWithQuorum() async throws {
        _ = try await call("kv/range", ["key": .string(Base64.encode(Array("health".utf8)))])
    }

    func remove(_ id: String) async throws {
        _ = try await call("cluster/member/remove", ["ID": .string(Self.decimal(id))])
    }

    func moveLeader(to id: String) async throws {
        _ = try await call("maintenance/transfer-leadership", ["targetID": .string(Self.decimal(id))])
    }

    private func httpClient() async throws -> any HTTPClient {
        func pem(_ file: String) async throws -> [UInt8] { try await effects.files.read(file, limit: 64 << 10) }
        return try effects.httpClient(
            ClientIdentity(
                caBundle: try await pem(layout.ca), certificate: try await pem(layout.clientCertificate),
                privateKey: try await pem(layout.clientKey)))
    }

    private func call(_ path: String, _ body: JSONValue = [:]) async throws -> JSONValue {
        let httpClient = try await httpClient()
        let request = HTTPRequest(
            "POST", "\(url)/v3/\(path)", body: body.encoded, timeout: Self.timeout)
        do {
            let response = try await httpClient.send(request, limit: 1 << 20)
            let json = try JSONValue(parsing: response.body)
            guard response.status == 200 else {
                let reason = json["message"]?.stringValue ?? json["error"]?.stringValue ?? "status \(response.status)"
                throw HostFailure(.unavailable, "etcd: \(path): \(reason)")
            }
            return json
        } catch let error as StatusError {
            throw HostFailure(.unavailable, "etcd: \(path): \(error.message)")
        } catch let error as JSONError {
            throw HostFailure(.unavailable, "etcd: \(path): the response is not JSON: \(error)")
        }
    }
}
