import Components
import Effects
import Etcd
import HubStorage
import HubSync
import Registry
import ResourceClient
import ResourceStore
import StoreEtcd

/// What a hub needs in addition if it runs on the hosts that it manages (`docs/decisions/local-management.md`).
struct HubReplica: Sendable {
    /// The name of the EdgeHost on which this hub runs.
    let host: String
    /// `nil` before the migration.
    let etcd: EtcdClient?
    let storage: ReplicatedStorage
    let environment: HubEnvironment

    /// Returns `nil` for a hub that runs elsewhere.
    init?(_ store: any ResourceStore, clients: PeerClients, in environment: HubEnvironment) {
        guard let host = environment.configuration.ownHost else { return nil }
        let etcd = (store as? EtcdStore)?.client
        self.host = host
        self.etcd = etcd
        self.environment = environment
        storage = ReplicatedStorage(
            directory: environment.directory.registryPath, store: store, files: environment.files,
            time: environment.time, random: environment.random
        ) {
            let others = try await Self.members(of: etcd).filter { !$0.isLearner && $0.name != host }
            return try others.map { member -> any BlobPeer in
                let address = SocketEndpoint(host: member.address, port: HubPlacement.hubPort)
                return RemoteBlobPeer(http: try clients.client(of: address, pool: "blobs"))
            }
        }
    }

    static func members(of etcd: EtcdClient?) async throws -> [HubMembership.Member] {
        guard let etcd else { return [] }
        try await etcd.readWithQuorum()
        return try await etcd.members().map { member in
            let peer = try SocketEndpoint(String(member.peerURL.dropFirst("https://".count)))
            return HubMembership.Member(
                id: member.id, name: member.name, address: peer.host, isLearner: member.isLearner)
        }
    }

    func perform(_ change: HubMembership.Change) async throws {
        switch change {
        case .addLearner(let address): try await etcd?.addLearner(peerURL: HubPlacement.peerURL(address))
        case .promote(let id): try await etcd?.promoteMember(id)
        case .remove(let id): try await etcd?.removeMember(id)
        }
    }

    /// Copies the blobs that this hub lacks, until it is cancelled.
    func run() async throws {
        try await runPeriodically(
            to: "copy blobs from the other hubs", every: .seconds(30), time: environment.time,
            logger: environment.logger
        ) { try await storage.synchronize() }
    }
}
