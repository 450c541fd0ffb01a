import CorbelAPI
import Effects
import HostStateMachine

/// The host's own etcd member, through its JSON gateway (https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/).
/// Snapshots are taken with etcdctl, which every control-plane slot contains.
struct EtcdClient: Sendable {
    private static let certificates = "/etc/kubernetes/pki/etcd"
    private static let timeout = Duration.seconds(5)
    /// The bytes of a snapshot that even a slow disk writes in a second while etcd uses it too.
    private static let slowestDisk: Int64 = 1 << 20

    let effects: HostEffects
    /// The host's address within its site.
    let address: String

    struct Member: Sendable, Hashable {
        /// A decimal number, as in the gateway's JSON.
        var id: String
        var name: String
        var isLearner: Bool
        /// The host of the member's first client URL, or of its peer URL if it has never started.
        var host: String

        /// The ID as etcd's own tools display it.
        var hexadecimalID: String { UInt64(id).map { String($0, radix: 16) } ?? id }
    }

    /// The state of the cluster as the member reports it.
    struct Report: Sendable, Hashable {
        /// All members that the cluster has agreed on.
        var members: [Member]
        /// The leader's ID; `nil` if there is no leader.
        var leader: String?
    }

    /// The member's client URL.
    private var url: String { "https://\(address.contains(":") ? "[\(address)]" : address):2379" }

    /// Whether the host has an etcd member.
    func isMember() async throws -> Bool { try await effects.files.exists("/var/lib/etcd/member") }

    func members() async throws -> [Member] {
        let json = try await call("cluster/member/list")
        return (json["members"]?.arrayValue ?? []).compactMap { member in
            guard let id = member["ID"]?.stringValue else { return nil }
            let urls = ["clientURLs", "peerURLs"].flatMap { member[$0]?.stringList ?? [] }
            return Member(
                id: id, name: member["name"]?.stringValue ?? "", isLearner: member["isLearner"]?.boolValue ?? false,
                host: Self.host(of: urls.first ?? ""))
        }
    }

    /// Returns the host of a URL such as `https://192.0.2.1:2379`, without brackets.
    private static func host(of url: String) -> String {
        url.split(separator: "/").last.flatMap { try? SocketEndpoint(String($0)) }?.host ?? ""
    }

    /// Returns the state that decides whether a host may go down with its member.
    func downtimeCheck(of name: String) async throws -> EtcdDowntimeCheck {
        let uptime = effects.time.uptime
        guard try await isHealthy() else { return EtcdDowntimeCheck(isHealthy: false, uptime: uptime) }
        let voters = try await members().filter { !$0.isLearner }
        guard voters.contains(where: { $0.name == name }) else {
            return EtcdDowntimeCheck(isHealthy: true, uptime: uptime)
        }
        let healthy = await withTaskGroup(of: Bool.self) { group in
            for other in voters where other.name != name {
                let client = EtcdClient(effects: effects, address: other.host)
                group.addTask { (try? await client.isHealthy()) ?? false }
            }
            return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        return EtcdDowntimeCheck(isHealthy: true, uptime: uptime, voters: voters.count, healthyOthers: healthy)
    }

    /// Runs `body`, which restarts this host's member. That may take minutes, in which etcd may lose another member;
    /// kubeadm then changes none and fails. Such a failure is thrown as `unavailable`: the host waits for etcd, and
    /// is not to blame.
    func whileRestartingMember(_ name: String, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch let failure as HostFailure where failure.kind != .cancelled {
            throw try await downtimeCheck(of: name).refusal ?? failure
        }
    }

    func report() async throws -> Report {
        let leader = try await call("maintenance/status")["leader"]?.stringValue
        return Report(members: try await members(), leader: leader == "0" ? nil : leader)
    }

    /// Whether the member answers a linearizable read, which is also the check of `etcdctl endpoint health`.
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

    /// Removes a member. Does nothing if it has been removed before, or is another host's by now: a host that joins
    /// takes over a member that has the host's address.
    ///
    /// - Parameters:
    ///   - id: The hexadecimal ID. A name could also match the host's next member.
    ///   - host: The name of the member's host, if it is known.
    func remove(_ id: String, of host: String?) async throws {
        // Whoever wants the member removed may have last heard of it long ago, and so may this host's member.
        try await readWithQuorum()
        guard let member = try await members().first(where: { $0.hexadecimalID == id }) else { return }
        // A member has no name before it has started.
        guard host == nil || member.name == host || member.name.isEmpty else { return }
        try await remove(member)
    }

    private func remove(_ member: Member) async throws {
        _ = try await call("cluster/member/remove", ["ID": .string(member.id)])
    }

    /// Removes this host's member, which may not answer, through another one. Does nothing if it has been removed
    /// before.
    ///
    /// A member could also remove itself, but it might stop before the other of two members has heard of it, which then
    /// has no quorum.
    ///
    /// - Parameter hosts: The addresses of other members. The first that answers decides.
    /// - Throws: `unavailable` if none answers, or if the removal would cost etcd its quorum.
    func leave(as name: String, asking hosts: [String]) async throws {
        for host in hosts {
            let other = EtcdClient(effects: effects, address: host)
            // Only a voter answers this. It then knows of every earlier change of the membership.
            guard try await other.isHealthy() else { continue }
            // A member has no name before it has started.
            let own = try await other.members().first { $0.name == name || $0.name.isEmpty && $0.host == address }
            if let own { try await other.remove(own) }
            return
        }
        throw HostFailure(.unavailable, "etcd: no other member answers, so \(name) cannot leave")
    }

    /// Transfers the leadership to the named member, or to any other if `name` is `nil`. Does nothing if the host's
    /// own member is not the leader.
    func moveLeader(to name: String?, from own: String) async throws {
        let report = try await report()
        guard report.members.contains(where: { $0.name == own && $0.id == report.leader }) else { return }
        let candidates = report.members.filter {
            !$0.isLearner && $0.name != own && (name == nil || $0.name == name)
        }
        guard let target = candidates.first else {
            throw HostFailure(.unavailable, "no other etcd member can take over the leadership")
        }
        _ = try await call("maintenance/transfer-leadership", ["targetID": .string(target.id)])
    }

    // MARK: The gateway

    private func call(_ path: String, _ body: JSONValue = [:]) async throws -> JSONValue {
        func pem(_ name: String) async throws -> [UInt8] {
            try await effects.files.read("\(Self.certificates)/\(name)", limit: 64 << 10)
        }
        let httpClient = try effects.httpClient(
            ClientIdentity(
                authorities: try await pem("ca.crt"), certificate: try await pem("healthcheck-client.crt"),
                privateKey: try await pem("healthcheck-client.key")))
        let request = HTTPRequest(
            "POST", "\(url)/v3/\(path)", body: body.encoded, timeout: Self.timeout)
        do {
            let reply = try await httpClient.send(request, limit: 1 << 20)
            let json = try JSONValue(parsing: reply.body)
            guard reply.status == 200 else {
                let reason = json["message"]?.stringValue ?? json["error"]?.stringValue ?? "status \(reply.status)"
                throw HostFailure(.unavailable, "etcd: \(path): \(reason)")
            }
            return json
        } catch let error as StatusError {
            throw HostFailure(.unavailable, "etcd: \(path): \(error.message)")
        } catch let error as JSONError {
            throw HostFailure(.unavailable, "etcd: \(path): the response is not JSON: \(error)")
        }
    }

    // MARK: Snapshots

    /// Returns the size of the member's database in bytes, which a snapshot does not exceed.
    func databaseSize() async throws -> Int64 {
        Int64(try await effects.files.entry(at: "/var/lib/etcd/member/snap/db")?.size ?? 0)
    }

    /// Saves a snapshot, and returns its revision, size and digest as etcd's tools report them.
    func snapshot(to path: String) async throws -> JSONValue {
        _ = try await etcdctl(["snapshot", "save", path])
        return try await snapshot(at: path)
    }

    /// Returns the report of etcd's tools on an existing snapshot.
    func snapshot(at path: String) async throws -> JSONValue {
        var result = try JSONValue(parsing: try await status(ofSnapshot: path))
        result["path"] = .string(path)
        return result
    }

    /// Returns the output of `snapshot status`, which etcdctl no longer has since 3.6, and etcdutl has had since 3.5.
    private func status(ofSnapshot path: String) async throws -> [UInt8] {
        let words = ["snapshot", "status", path]
        do {
            return try await run("etcdutl", ["--write-out=json"] + words)
        } catch let error as EffectError where error.code == .notFound {
            return try await etcdctl(words)
        }
    }

    private func etcdctl(_ words: [String]) async throws -> [UInt8] {
        let identity = [
            "--endpoints=\(url)", "--cacert=\(Self.certificates)/ca.crt",
            "--cert=\(Self.certificates)/healthcheck-client.crt", "--key=\(Self.certificates)/healthcheck-client.key",
            "--write-out=json",
        ]
        return try await run("etcdctl", identity + words)
    }

    private func run(_ program: String, _ arguments: [String]) async throws -> [UInt8] {
        var environment = Command.plainEnvironment
        environment["ETCDCTL_API"] = "3"
        let timeout = Duration.seconds(60 + (try await databaseSize()) / Self.slowestDisk)
        let result = try await effects.commands.run(
            Command(program, arguments, environment: environment, timeout: timeout))
        guard result.isSuccess else {
            let words = arguments.filter { !$0.hasPrefix("--") }.joined(separator: " ")
            throw HostFailure(.unavailable, "\(program) \(words): \(result.failureReason)")
        }
        return result.output
    }
}

extension EtcdClient.Report {
    /// Returns the value of `HostMachine.status.etcd` for a host's member.
    func member(_ name: String, isHealthy: Bool) -> JSONValue? {
        guard let member = members.first(where: { $0.name == name }) else { return nil }
        let all = members.map { member -> JSONValue in
            [
                "id": .string(member.hexadecimalID), "name": .string(member.name), "address": .string(member.host),
                "learner": .bool(member.isLearner),
            ]
        }
        return [
            "id": .string(member.hexadecimalID), "name": .string(member.name), "learner": .bool(member.isLearner),
            "leader": .bool(leader == member.id), "healthy": .bool(isHealthy), "members": .array(all),
        ]
    }
}
