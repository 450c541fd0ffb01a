import CorbelAPI
import KubeClient
import Reports
import ResourceClient

/// Finds an update by its own name or by the name of its cluster.
struct UpdateSelection: Sendable {
    let client: KubeClient
    let namespace: String

    /// Returns the update with the name. If the name is a cluster's, returns its newest update for which `isWanted`
    /// holds, or else its newest.
    ///
    /// - Throws: ``CommandFailure`` if there is neither.
    func find(_ name: String, _ isWanted: (ClusterUpdate) -> Bool = { _ in true }) async throws -> ClusterUpdate {
        if let update = try await client.find(ClusterUpdate.self, namespace: namespace, name: name) { return update }
        guard try await client.find(EdgeCluster.self, namespace: namespace, name: name) != nil else {
            throw CommandFailure(
                "there is no update or cluster \"\(name)\" in the namespace \(namespace)",
                hint: "run `corbel get edgeclusters,clusterupdates -A` to find it, and name its namespace with -n")
        }
        let updates = try await ofCluster(name)
        if let update = updates.first(where: isWanted) ?? updates.first { return update }
        throw CommandFailure(
            "the cluster \(name) has no update",
            hint: "run `corbel plan \(name) -n \(namespace)` to see whether anything would change")
    }

    /// Returns all updates of a cluster, the newest first.
    func ofCluster(_ name: String) async throws -> [ClusterUpdate] {
        try await client.updates(ofCluster: name, in: namespace).sorted { $0.order > $1.order }
    }
}

extension ResourceClient {
    /// Returns the updates of a cluster, or those of all clusters in the namespace. Those of a large fleet are longer
    /// than any response may be, so they are read page by page.
    func updates(ofCluster name: String?, in namespace: String) async throws -> [ClusterUpdate] {
        var options = name.map { ListOptions(namespace: namespace, ofCluster: $0) } ?? ListOptions(namespace: namespace)
        options.limit = 500
        var updates: [ClusterUpdate] = []
        repeat {
            let page = try await list(ClusterUpdate.groupKind, options)
            updates += page.items.map { ClusterUpdate($0) }
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty
        return updates
    }
}
