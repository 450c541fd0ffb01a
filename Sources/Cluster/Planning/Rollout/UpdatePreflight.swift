public import CorbelAPI
import Reports
public import ResourceClient
public import Revisions

/// Runs the preflight checks of an existing update.
public struct UpdatePreflight {
    private let client: any ResourceClient
    private var images: ImageCatalog

    public init(client: any ResourceClient, images: ImageCatalog) {
        self.client = client
        self.images = images
    }

    /// A list that fails if the server has no EdgeHosts at all.
    private static func oneHost(in namespace: String) -> ListOptions {
        var options = ListOptions(namespace: namespace)
        options.limit = 1
        return options
    }

    /// Returns `nil` if the user may not read the objects involved, or if the server has no EdgeHosts, as at a site.
    public mutating func check(_ update: ClusterUpdate, now: Timestamp) async throws -> Preflight? {
        let namespace = update.namespace
        do {
            let all = try await client.updates(ofCluster: update.clusterName, in: namespace)
            let updates = all.filter { $0.clusterName == update.clusterName }
            // The revisions of earlier updates matter only if a host has rolled back.
            let hasRolledBack = updates.contains { $0.hostStatuses.contains { $0.phase == .reverted } }
            let names = Set((hasRolledBack ? updates : [update]).flatMap { [$0.fromRevision, $0.toRevision] }).sorted()
            let revisions = try await client.find(ClusterRevision.self, namespace: namespace, names: names)
            guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: update.clusterName),
                let target = revisions.first(where: { $0.name == update.toRevision })
            else { return nil }
            // A project may have thousands of hosts, so they are read by name.
            let members = Set(cluster.members + cluster.pools.flatMap { $0.hosts + $0.spares }).sorted()
            _ = try await client.list(EdgeHost.groupKind, Self.oneHost(in: namespace))
            let hosts = try await client.find(EdgeHost.self, namespace: namespace, names: members)
            let status = try await images.status(of: target)
            return Preflight(
                of: update, cluster: cluster, hosts: hosts, updates: updates, revisions: revisions,
                imageBytes: status.system.byteCount, poolBytes: status.poolBytes, lacksImage: status.system.isMissing,
                lacksKubernetesImage: status.kubernetes.isMissing, now: now)
        } catch let error as StatusError where [.forbidden, .notFound].contains(error.reason) {
            return nil
        }
    }
}
