import CorbelAPI
import Distributions
import Effects

/// Reaches a member without a gateway. It reads etcdctl's text, since the IDs in its JSON exceed a signed integer.
struct Etcdctl: EtcdAPI {
    let client: EtcdDatastore

    func members() async throws -> [DatastoreMember] {
        try await lines("member", "list").compactMap { line in
            // ID, state, name, peer URLs, client URLs, and whether it is a learner.
            let fields = line.split(separator: ", ", omittingEmptySubsequences: false).map { String($0) }
            guard fields.count == 6 else { return nil }
            return DatastoreMember(
                id: fields[0], name: fields[2], address: Self.host(of: fields[3]), isVoter: fields[5] == "false")
        }
    }

    /// Only the JSON has all fields in every version. With its numbers in quotes, it is the same as the gateway's.
    func status() async throws -> EtcdStatus {
        let text = try await lines("endpoint", "status", "--write-out=json").joined()
        let json = try JSONValue(parsing: text.replacing(/":(\d+)/) { "\":\"\($0.1)\"" })
        return EtcdStatus(json: json.arrayValue?.first?["Status"] ?? [:])
    }

    /// Such a member serves its metrics only to its own host, so this host's quota stands for that of every member.
    func quota() async throws -> Int64 {
        try await Self.quota(at: client.layout.localMetrics, through: client.effects.httpClient(ClientIdentity()))
    }

    func readWithQuorum() async throws { _ = try await lines("get", "health") }
    func remove(_ id: String) async throws { _ = try await lines("member", "remove", id) }
    func moveLeader(to id: String) async throws { _ = try await lines("move-leader", id) }

    private func lines(_ words: String...) async throws -> [String] {
        let command = Command("etcdctl", client.connectionOptions + words, timeout: Self.timeout)
        return try await client.effects.lines(of: command, named: "etcdctl \(words[0])")
    }
}
