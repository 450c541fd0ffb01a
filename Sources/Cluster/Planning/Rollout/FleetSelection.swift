public import CorbelAPI
import Reports
public import ResourceClient

/// Finds clusters by their names or labels, and their pending updates.
public struct FleetSelection: Sendable {
    private let client: any ResourceClient
    private let namespace: String
    private let names: [String]
    private let selector: String

    /// - Parameter names: The clusters, in the order in which to update them; empty for all that `selector` matches.
    public init(client: any ResourceClient, namespace: String, names: [String], selector: String) {
        self.client = client
        self.namespace = namespace
        self.names = names
        self.selector = selector
    }

    /// Returns the updates that await approval, in the order of their clusters, and the lines that describe them.
    ///
    /// - Throws: `UserFacingError` if there is none.
    public func pendingUpdates() async throws -> (names: [String], preview: [String]) {
        let selected = try await clusters().filter { !$0.isDeleting }
        let all = try await client.updates(ofCluster: nil, in: namespace)
        let pending = Dictionary(grouping: all.filter { $0.needsDecision }) { $0.toRevision }
        let updates = selected.compactMap { pending[$0.latestRevision ?? ""]?.first }
        guard !updates.isEmpty else {
            throw UserFacingError(
                "no update of these clusters awaits approval",
                hint: "change them first, as with `corbel profile set`; `corbel plan -n \(namespace)` shows the updates"
            )
        }
        var preview = FleetRollout.preview(of: updates)
        let others = selected.filter { pending[$0.latestRevision ?? ""] == nil }.map { $0.name }
        if !others.isEmpty {
            preview.append("\(FleetRollout.excerpt(of: others)): left out; no update awaits approval")
        }
        return (updates.map { $0.name }, preview)
    }

    /// Returns the clusters, including those that are being deleted.
    ///
    /// - Throws: `UserFacingError` if there is no such cluster.
    public func clusters() async throws -> [EdgeCluster] {
        var clusters: [EdgeCluster] = []
        if names.isEmpty {
            var options = ListOptions(namespace: namespace)
            options.labelSelector = selector
            clusters = try await client.list(EdgeCluster.groupKind, options).items.map { EdgeCluster($0) }
                .sorted { $0.key < $1.key }
        }
        for name in names where !clusters.contains(where: { $0.name == name }) {
            guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: name) else {
                throw UserFacingError.noCluster(name, in: namespace)
            }
            clusters.append(cluster)
        }
        guard !clusters.isEmpty else { throw UserFacingError("no cluster matches", hint: UserFacingError.clusterHint) }
        return clusters
    }
}
