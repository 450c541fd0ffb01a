import Effects

/// Reaches a member without a gateway. It reads etcdctl's text, since the IDs in its JSON exceed a signed integer.
struct Etcdctl: EtcdAPI {
    let client: EtcdClient

    func members() async throws -> [DatastoreMember] {
        try await lines("member", "list").compactMap { line in
            // ID, state, name, peer URLs, client URLs, and whether it is a learner.
            let fields = line.split(separator: ", ", omittingEmptySubsequences: false).map { String($0) }
            guard fields.count == 6 else { return nil }
            return DatastoreMember(
                id: fields[0], name: fields[2], address: Self.host(of: fields[3]), isVoter: fields[5] == "false")
        }
    }

    func leader() async throws -> String? {
        let prefix = #""Leader" : "#
        let line = try await lines("endpoint", "status", "--write-out=fields").first { $0.hasPrefix(prefix) }
        let leader = line.map { String($0.dropFirst(prefix.count)) }
        return leader == "0" ? nil : leader.map(Self.hexadecimal)
    }

    func readWithQuorum() async throws { _ = try await lines("get", "health") }
    func remove(_ id: String) async throws { _ = try await lines("member", "remove", id) }
    func moveLeader(to id: String) async throws { _ = try await lines("move-leader", id) }

    private func lines(_ words: String...) async throws -> [String] {
        let command = Command("etcdctl", client.connectionOptions + words, timeout: Self.timeout)
        return try await client.effects.lines(of: command, named: "etcdctl \(words[0])")
    }
}
