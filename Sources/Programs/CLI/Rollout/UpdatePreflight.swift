import CorbelAPI
import KubeClient
import Reports
import ResourceClient
import Revisions

/// Checks what would hold up updates. The hosts and the updates of a namespace are read once.
struct UpdatePreflight {
    private let connection: Connection
    private let cluster: String?
    private var images: ImageSizes
    private var namespaces: [String: (hosts: [EdgeHost], updates: [ClusterUpdate])] = [:]

    /// - Parameter cluster: The cluster whose updates are checked; `nil` for several.
    init(_ connection: Connection, cluster: String? = nil) {
        self.connection = connection
        self.cluster = cluster
        images = ImageSizes(connection)
    }

    /// Returns what would hold up an update, as far as known now; `nil` if the user may not read the objects
    /// involved, or if the server is a site's, which has no EdgeHosts.
    mutating func check(_ update: ClusterUpdate, now: Timestamp) async throws -> Preflight? {
        let (client, namespace) = (connection.client, update.namespace)
        do {
            let (hosts, all) = try await objects(in: namespace)
            let updates = all.filter { $0.clusterName == update.clusterName }
            // What earlier updates led to matters only if a host has rolled back from one.
            let hasRolledBack = updates.contains { $0.hostEntries.contains { $0.phase == "Reverted" } }
            let names = Set((hasRolledBack ? updates : [update]).flatMap { [$0.fromRevision, $0.toRevision] }).sorted()
            let revisions = try await client.find(ClusterRevision.self, namespace: namespace, names: names)
            guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: update.clusterName),
                let target = revisions.first(where: { $0.name == update.toRevision })
            else { return nil }
            return Preflight(
                of: update, cluster: cluster, hosts: hosts, updates: updates, revisions: revisions,
                imageBytes: try await images.byteCount(of: target), lacksImage: try await images.isMissing(of: target),
                now: now)
        } catch let error as StatusError where [.forbidden, .notFound].contains(error.reason) {
            return nil
        }
    }

    private mutating func objects(in namespace: String) async throws -> (hosts: [EdgeHost], updates: [ClusterUpdate]) {
        if let known = namespaces[namespace] { return known }
        let hosts = try await connection.client.list(EdgeHost.self, namespace: namespace)
        let updates = try await connection.client.updates(ofCluster: cluster, in: namespace)
        namespaces[namespace] = (hosts, updates)
        return (hosts, updates)
    }
}
