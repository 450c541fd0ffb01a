import CorbelAPI
import Distributions
import Effects
import HostStateMachine

/// A client of an etcd member's JSON gateway (https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/).
///
/// The gateway writes member IDs in decimal. ``DatastoreMember/id`` is hexadecimal, as in etcd's own tools.
struct EtcdClient: Datastore {
    private static let timeout = Duration.seconds(5)

    let layout: EtcdLayout
    let effects: DatastoreEffects
    /// The address of the member's host.
    let address: String

    /// The member's client URL.
    var url: String { "https://\(address.contains(":") ? "[\(address)]" : address):2379" }

    private func client(at address: String) -> EtcdClient {
        EtcdClient(layout: layout, effects: effects, address: address)
    }

    func isMember() async throws -> Bool { try await effects.files.exists(layout.dataDirectory + "/member") }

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

    private static func hexadecimal(_ id: String) -> String { UInt64(id).map { String($0, radix: 16) } ?? id }

    private static func decimal(_ id: String) -> String { UInt64(id, radix: 16).map { String($0) } ?? id }

    /// Returns the host of a URL such as `https://192.0.2.1:2379`, without brackets.
    private static func host(of url: String) -> String {
        url.split(separator: "/").last.flatMap { try? SocketEndpoint(String($0)) }?.host ?? ""
    }

    func downtimeCheck(of name: String) async throws -> DatastoreDowntimeCheck {
        var check = DatastoreDowntimeCheck(datastore: "etcd", isHealthy: false, uptime: effects.time.uptime)
        check.isHealthy = try await isHealthy()
        guard check.isHealthy else { return check }
        let voters = try await members().filter(\.isVoter)
        guard voters.contains(where: { $0.name == name }) else { return check }
        check.voters = voters.count
        check.healthyOthers = await withTaskGroup(of: Bool.self) { group in
            for other in voters where other.name != name {
                let peer = client(at: other.address)
                group.addTask { (try? await peer.isHealthy()) ?? false }
            }
            return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        return check
    }

    func membership() async throws -> DatastoreMembership {
        let leader = try await call("maintenance/status")["leader"]?.stringValue
        return DatastoreMembership(
            members: try await members(), leader: leader == "0" ? nil : leader.map(Self.hexadecimal))
    }

    /// Checks with a linearizable read, as `etcdctl endpoint health` does.
    func isHealthy() async throws -> Bool {
        do {
            try await readWithQuorum()
            return true
        } catch is HostFailure {
            return false
        } catch is EffectError {
            // Without the certificates, etcd cannot be reached.
            return false
        } catch is StatusError {
            return false
        }
    }

    /// Fails without a quorum. Once it has succeeded, the member knows of every earlier change of the membership.
    private func readWithQuorum() async throws {
        _ = try await call("kv/range", ["key": .string(Base64.encode(Array("health".utf8)))])
    }

    func remove(_ id: String, of host: String?) async throws {
        // The controller's member list may be stale, and so may that of this host's member.
        try await readWithQuorum()
        guard let member = try await members().first(where: { $0.id == id }) else { return }
        // A member has no name before it has started.
        guard host == nil || member.name == host || member.name.isEmpty else { return }
        try await remove(member)
    }

    private func remove(_ member: DatastoreMember) async throws {
        _ = try await call("cluster/member/remove", ["ID": .string(Self.decimal(member.id))])
    }

    /// A member could also remove itself. But of two members, it might stop before the other one has learned of the
    /// removal, and so leave that one without a quorum.
    func leave(as name: String, through hosts: [String]) async throws {
        for host in hosts {
            let other = client(at: host)
            // Only a voter passes this check, after which its member list is current.
            guard try await other.isHealthy() else { continue }
            // A member has no name before it has started.
            let own = try await other.members().first { $0.name == name || $0.name.isEmpty && $0.address == address }
            if let own { try await other.remove(own) }
            return
        }
        throw HostFailure(.unavailable, "etcd: no other member is reachable, so \(name) cannot leave")
    }

    func moveLeader(to name: String?, from own: String) async throws {
        let membership = try await membership()
        guard membership.members.contains(where: { $0.name == own && $0.id == membership.leader }) else { return }
        let candidates = membership.members.filter {
            $0.isVoter && $0.name != own && (name == nil || $0.name == name)
        }
        guard let target = candidates.first else {
            throw HostFailure(.unavailable, "no other etcd member can take over the leadership")
        }
        _ = try await call("maintenance/transfer-leadership", ["targetID": .string(Self.decimal(target.id))])
    }

    // MARK: The gateway

    private func call(_ path: String, _ body: JSONValue = [:]) async throws -> JSONValue {
        func pem(_ file: String) async throws -> [UInt8] { try await effects.files.read(file, limit: 64 << 10) }
        let httpClient = try effects.httpClient(
            ClientIdentity(
                caBundle: try await pem(layout.ca), certificate: try await pem(layout.clientCertificate),
                privateKey: try await pem(layout.clientKey)))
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
