import CorbelAPI
import HostStateMachine

extension EtcdDatastore: DatastoreSpace {
    var space: (any DatastoreSpace)? { self }

    func size() async throws -> DatabaseSize {
        let status = try await api.status()
        return DatabaseSize(total: status.size, inUse: status.sizeInUse, quota: try await api.quota())
    }

    func observe() async throws -> EtcdMaintenance.Observation {
        let members = try await members().sorted { $0.name < $1.name }
        var observed: [EtcdMaintenance.Member] = []
        for member in members {
            let peer = client(at: member.address)
            observed.append(
                .init(name: member.name, isHealthy: try await peer.isHealthy(), size: try? await peer.size()))
        }
        // Last, since the leader may have changed while a member did not respond.
        let status = try await api.status()
        for index in members.indices { observed[index].hasAlarm = status.hasAlarm(of: members[index].id) }
        return EtcdMaintenance.Observation(
            members: observed, leader: members.first { $0.id == status.leader }?.name, revision: status.revision,
            alarm: status.alarm)
    }

    func perform(_ step: EtcdMaintenance.Step) async throws {
        let timeout = "--command-timeout=\(try await databaseTimeout().components.seconds)s"
        switch step {
        case .compact(let revision):
            do {
                _ = try await etcdctl([timeout, "compaction", "--physical", String(revision)])
            } catch let failure as HostFailure where failure.message.contains("has been compacted") {
                return
            }
        case .defragment(let name):
            guard let member = try await members().first(where: { $0.name == name }) else { return }
            _ = try await client(at: member.address).etcdctl([timeout, "defrag"])
        case .moveLeader(let own): try await moveLeader(to: nil, from: own)
        case .disarm: _ = try await etcdctl(["alarm", "disarm"])
        }
    }
}
