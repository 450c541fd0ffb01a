public import CorbelAPI
import Reports
public import ResourceClient

/// Finds an update by its own name or by the name of its cluster.
public struct UpdateSelection: Sendable {
    private let client: any ResourceClient
    private let namespace: String

    public init(client: any ResourceClient, namespace: String) {
        self.client = client
        self.namespace = namespace
    }

    /// Returns the update called `name`. For the name of a cluster, returns the newest update that satisfies
    /// `isPreferred`, or else the newest update.
    ///
    /// - Throws: `UserFacingError` if there is neither.
    public func find(
        _ name: String, _ isPreferred: (ClusterUpdate) -> Bool = { _ in true }
    ) async throws -> ClusterUpdate {
        if let update = try await client.find(ClusterUpdate.self, namespace: namespace, name: name) { return update }
        guard try await client.find(EdgeCluster.self, namespace: namespace, name: name) != nil else {
            throw UserFacingError(
                "there is no update or cluster \"\(name)\" in the namespace \(namespace)",
                hint: "run `corbel get edgeclusters,clusterupdates -A` to find it, and pass its namespace with -n")
        }
        let updates = try await ofCluster(name)
        if let update = updates.first(where: isPreferred) ?? updates.first { return update }
        throw UserFacingError(
            "\(name) has no update",
            hint: "run `corbel plan \(name) -n \(namespace)` to see whether anything would change")
    }

    /// Returns all updates of a cluster, the newest first.
    public func ofCluster(_ name: String) async throws -> [ClusterUpdate] {
        try await client.updates(ofCluster: name, in: namespace).sorted { $0.order > $1.order }
    }
}
