import CorbelAPI
import Distributions
import Effects
import HostStateMachine

/// A client of k8s-dqlite, through dqlite's shell and Canonical's `k8s`.
///
/// It does not read `k8s status`, whose roles are those in the database of k8sd, a second dqlite cluster.
struct DqliteClient: Datastore {
    private static let port = 9000
    private static let roles: [String: DatastoreStatus.Role] = ["voter": .voter, "stand-by": .standBy, "spare": .spare]
    /// A spare has to receive all data before it can take over.
    private static let changeTimeout = Duration.seconds(300)

    let layout: DqliteLayout
    let effects: DatastoreEffects
    /// The address of the member's host.
    let address: String

    var space: (any DatastoreSpace)? { nil }

    func isMember() async throws -> Bool { try await effects.files.exists(layout.dataDirectory + "/info.yaml") }

    /// Only a leader lists the members, and it steps down without a quorum.
    func isHealthy() async throws -> Bool { await succeeds(".describe \(Self.endpoint(address));.cluster") }

    func members() async throws -> [DatastoreMember] { try await membership().members }

    func membership() async throws -> DatastoreMembership {
        let (lines, names) = (try await shell(".leader;.cluster"), try await hostNames())
        let members = lines.compactMap { line -> DatastoreMember? in
            let fields = line.split(separator: "|").map { String($0) }
            guard fields.count == 3, let role = Self.roles[fields[2]], let host = try? SocketEndpoint(fields[1]).host
            else { return nil }
            return DatastoreMember(
                id: fields[0], name: names[host] ?? "", address: host, isVoter: role == .voter, role: role)
        }
        let leader = members.first { Self.endpoint($0.address) == lines.first }
        return DatastoreMembership(members: members, leader: leader?.id)
    }

    func downtimeCheck(of name: String) async throws -> DatastoreDowntimeCheck {
        let check = DatastoreDowntimeCheck(datastore: "dqlite", isHealthy: false, uptime: effects.time.uptime)
        return try await complete(check, of: name) { await responds(at: $0) }
    }

    func remove(_ id: String, of host: String?) async throws {
        let all = try await members()
        guard let member = all.first(where: { $0.id == id }), host == nil || member.name == host || member.name.isEmpty
        else { return }
        try await remove(member, among: all)
        // With `--force`, `k8s` reports no errors.
        if try await members().contains(where: { $0.id == id }) {
            throw HostFailure(.unavailable, "dqlite still has the member at \(member.address)")
        }
    }

    /// The shell finds the other members in the member's own list.
    func leave(as name: String, through hosts: [String]) async throws {
        guard try await isMember() else { return }
        let all = try await members()
        if let own = all.first(where: { $0.address == address }) { try await remove(own, among: all) }
    }

    /// No program transfers the leadership, but a member hands it over when it stops.
    func moveLeader(to name: String?, from own: String) async throws {
        let membership = try await membership()
        guard membership.members.contains(where: { $0.name == own && $0.id == membership.leader }) else { return }
        if let name { throw HostFailure(.invalid, "dqlite chooses its next leader itself: do not name \(name)") }
        let check = try await downtimeCheck(of: own)
        guard check.healthyOthers > 0, check.blocker == nil else {
            throw HostFailure(.unavailable, "no other dqlite member can take over the leadership")
        }
        let restart = Command("env", layout.restartCommand, timeout: Self.changeTimeout)
        try await effects.lines(of: restart, named: "restart dqlite")
    }

    /// `k8s remove-node` moves the role of the only voter to a spare first. With `--force`, which a host that is down
    /// needs, it would wipe that voter even if this has failed.
    private func remove(_ member: DatastoreMember, among all: [DatastoreMember]) async throws {
        let isOnlyVoter = all.filter(\.isVoter) == [member]
        if isOnlyVoter {
            guard !member.name.isEmpty, let spare = all.last(where: { $0.role == .spare }),
                await responds(at: spare.address)
            else {
                throw HostFailure(
                    .unavailable, "dqlite's only voter, \(member.address), stays until a spare can take over its role")
            }
        }
        guard !member.name.isEmpty else {
            _ = try await shell(".remove \(Self.endpoint(member.address))")
            return
        }
        var words = ["remove-node", member.name, "--timeout=\(Self.changeTimeout.components.seconds)s"]
        if !isOnlyVoter, member.address != address { words.append("--force") }
        let command = Command(layout.programDirectory + "/k8s", words, timeout: Self.changeTimeout)
        try await effects.lines(of: command, named: "k8s remove-node")
    }

    /// Returns the names of the control-plane hosts by their addresses.
    private func hostNames() async throws -> [String: String] {
        let (suffix, key) = (".yaml", "address: ")
        var names: [String: String] = [:]
        guard try await effects.files.exists(layout.trustStore) else { return names }
        for entry in try await effects.files.list(layout.trustStore) where entry.name.hasSuffix(suffix) {
            let bytes = try await effects.files.read("\(layout.trustStore)/\(entry.name)", limit: 64 << 10)
            for line in String(repairing: bytes).split(separator: "\n") where line.hasPrefix(key) {
                let text = String(line.dropFirst(key.count)).filter { $0 != "'" && $0 != "\"" }
                names[try SocketEndpoint(text).host] = String(entry.name.dropLast(suffix.count))
            }
        }
        return names
    }

    private static func endpoint(_ host: String) -> String { SocketEndpoint(host: host, port: port).description }

    private func responds(at host: String) async -> Bool { await succeeds(".describe \(Self.endpoint(host))") }

    private func succeeds(_ input: String) async -> Bool { (try? await shell(input)) != nil }

    /// Runs commands that are separated by semicolons.
    func shell(_ input: String) async throws -> [String] {
        let files = layout.dataDirectory + "/cluster"
        let words = ["--servers=file://\(files).yaml", "--cert=\(files).crt", "--key=\(files).key", "k8s", input]
        let command = Command(layout.programDirectory + "/dqlite", words, timeout: .seconds(5))
        return try await effects.lines(of: command, named: "dqlite \(input)")
    }
}
