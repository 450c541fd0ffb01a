import CorbelAPI
import Distributions
import Effects
import HostStateMachine

/// A cluster's etcd, as one of its members shows it.
struct EtcdDatastore: Datastore {
    let layout: EtcdLayout
    let effects: DatastoreEffects
    /// The address of the member's host.
    let address: String

    /// The member's client URL.
    var url: String { "https://\(address.contains(":") ? "[\(address)]" : address):2379" }

    func client(at address: String) -> EtcdDatastore {
        EtcdDatastore(layout: layout, effects: effects, address: address)
    }

    func isMember() async throws -> Bool { try await effects.files.exists(layout.dataDirectory + "/member") }

    var api: any EtcdAPI {
        if layout.hasGateway { return EtcdGateway(layout: layout, effects: effects, url: url) }
        return Etcdctl(client: self)
    }

    func members() async throws -> [DatastoreMember] {
        try await api.members().map { member in
            guard layout.hasNameSuffix, let hyphen = member.name.lastIndex(of: "-") else { return member }
            var named = member
            named.name = String(member.name[..<hyphen])
            return named
        }
    }

    func downtimeCheck(of name: String) async throws -> DatastoreDowntimeCheck {
        let check = DatastoreDowntimeCheck(datastore: "etcd", isHealthy: false, uptime: effects.time.uptime)
        return try await complete(check, of: name) { try await client(at: $0).isHealthy() }
    }

    func membership() async throws -> DatastoreMembership {
        let status = try await api.status()
        return DatastoreMembership(members: try await members(), leader: status.leader, alarm: status.alarm)
    }

    /// Checks with a linearizable read. An alarm does not count: it concerns the whole cluster, and the member votes.
    func isHealthy() async throws -> Bool {
        do {
            try await api.readWithQuorum()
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

    func remove(_ id: String, of host: String?) async throws {
        // The controller's member list may be stale, and so may that of this host's member.
        try await api.readWithQuorum()
        guard let member = try await members().first(where: { $0.id == id }) else { return }
        // A member has no name before it has started.
        guard host == nil || member.name == host || member.name.isEmpty else { return }
        try await api.remove(member.id)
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
            if let own { try await other.api.remove(own.id) }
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
        try await api.moveLeader(to: target.id)
    }
}
