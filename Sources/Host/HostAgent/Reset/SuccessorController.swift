import Components
import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import HostStorage
import Logging
import ResourceClient
import SiteServices

/// Resets a control-plane host that finds its cluster restored without it. It needs no hub: the restored cluster has
/// the same CA, and its endpoint or one of the former addresses.
struct SuccessorController: Component {
    let name = "successor search"
    /// The time between two searches, and the same during the first searches. After a boot, the host has to find the
    /// restored cluster at the endpoint before the former cluster claims that address.
    private static let interval = Duration.seconds(30)
    private static let early = (interval: Duration.seconds(2), count: 15)
    private static let timeout = Duration.seconds(3)

    let registration: HostRegistrationRecord
    let access: SiteAccess
    let settings: SettingsReader
    let exit: ClusterExit
    let logger: Logger

    var searches = 0

    var interval: Duration? { searches <= Self.early.count ? Self.early.interval : Self.interval }

    mutating func reconcile() async throws {
        searches += 1
        guard let restore = try await search() else { return }
        // Each attempt restarts the agent.
        if await exit.result(of: restore) != nil { try await access.effects.time.sleep(for: .seconds(300)) }
        logger.notice("resetting the host, because its cluster was restored without it")
        try await exit.start(id: restore, restore: restore)
    }

    /// Returns the ID of the restore that has left a host out; `nil` if there is none.
    ///
    /// - Parameter epoch: The epoch of the host's last task. A damaged journal may have lost it, so a member stays.
    static func restore(of cluster: EdgeCluster, without host: String, epoch: Int) -> String? {
        guard let point = cluster.restoredFrom, point.epoch > epoch, !cluster.members.isEmpty else { return nil }
        let isExcluded = cluster.isFenced(host) || cluster.revokedHosts.contains(host)
        return isExcluded || !cluster.members.contains(host) ? point.id : nil
    }

    private func search() async throws -> String? {
        guard try await access.isControlPlaneHost(), let node = try await settings.lastNode()?.specification
        else { return nil }
        let key = EdgeCluster.key(namespace: registration.namespace, name: node.clusterName)
        let endpoint = SocketEndpoint(host: node.endpointHost, port: node.endpointPort)
        for server in [endpoint] + (await access.directory.otherServers()) {
            guard let cluster = try? await read(key, at: server), let report = await exit.machine.report else {
                continue
            }
            if let id = Self.restore(of: cluster, without: registration.name, epoch: report.fencingToken.epoch) {
                return id
            }
        }
        return nil
    }

    private func read(_ key: ObjectKey, at server: SocketEndpoint) async throws -> EdgeCluster? {
        try await firstResult(of: [
            { EdgeCluster(try await access.administrator(at: server).get(key)) },
            {
                try await access.effects.time.sleep(for: Self.timeout)
                return nil
            },
        ])
    }
}
