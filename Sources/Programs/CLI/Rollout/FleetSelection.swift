import CorbelAPI
import KubeClient
import Reports
import ResourceClient

/// Finds clusters by their names or labels, with their newest updates.
struct FleetSelection: Sendable {
    let client: KubeClient
    /// `nil` for all namespaces.
    let namespace: String?
    /// The clusters, in the order in which they are to be updated; empty for all that the selector matches.
    let names: [String]
    let selector: String

    /// Returns the clusters that have an update, each with its newest one and with the one before, whose effects count
    /// until the newest is approved.
    ///
    /// - Parameter known: The clusters as last read. Their updates that await approval stay as they were.
    /// - Throws: ``CommandFailure`` if there is no such cluster, unless it was deleted since.
    func members(after known: [FleetMember]? = nil) async throws -> [FleetMember] {
        // A site reports the health of its cluster before the end of an update, so the updates are read first.
        let followed = Dictionary(grouping: try await refreshed(known ?? []), by: \.cluster.key)
        var members: [FleetMember] = []
        for cluster in try await clusters(mayBeGone: known != nil) where !cluster.isDeleting {
            var own = followed[cluster.key] ?? []
            if !own.contains(where: { $0.update.toRevision == cluster.latestRevision }) {
                let names = own.map(\.update.name)
                let found = try await updates(of: cluster).filter { !names.contains($0.name) }
                // A new update replaces one that nobody has approved.
                if !found.isEmpty { own.removeAll(where: \.update.awaitsApproval) }
                own += found.map { update in
                    let isNews = known != nil && update.awaitsApproval
                    return FleetMember(
                        cluster: cluster, update: update, objection: isNews ? "it is newer than what was shown" : nil)
                }
            }
            for index in own.indices { own[index].cluster = cluster }
            members += own
        }
        return members
    }

    /// Reads the updates again that may have changed.
    private func refreshed(_ members: [FleetMember]) async throws -> [FleetMember] {
        var members = members
        for (index, member) in members.enumerated() where !member.update.isFinal {
            let update = member.update
            // As long as the cluster awaits an approval, nobody else has given it.
            let reason = member.cluster.condition("UpToDate")?.reason
            if update.awaitsApproval, reason == ClusterUpdate.Phase.pendingApproval.rawValue { continue }
            let present = try await client.find(ClusterUpdate.self, namespace: update.namespace, name: update.name)
            if let present, !present.awaitsApproval { members[index].update = present }
        }
        return members
    }

    /// Returns the clusters, including those that are being deleted.
    ///
    /// - Parameter mayBeGone: Whether to leave out names that no longer exist.
    /// - Throws: ``CommandFailure`` if there is no such cluster.
    func clusters(mayBeGone: Bool = false) async throws -> [EdgeCluster] {
        var clusters: [EdgeCluster] = []
        if names.isEmpty {
            var options = ListOptions(namespace: namespace)
            options.labelSelector = selector
            clusters = try await client.list(EdgeCluster.groupKind, options).items.map { EdgeCluster($0) }
                .sorted { $0.key < $1.key }
        }
        for name in names where !clusters.contains(where: { $0.name == name }) {
            guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace ?? "", name: name) else {
                if mayBeGone { continue }
                throw CommandFailure.noCluster(name, in: namespace ?? "")
            }
            clusters.append(cluster)
        }
        guard !clusters.isEmpty else { throw CommandFailure("no cluster matches", hint: CommandFailure.clusterHint) }
        return clusters
    }

    /// Returns the newest update of a cluster, and the one that it follows.
    ///
    /// An update has the name of the revision that it leads to. While one is under way, there is none to the latest
    /// revision yet.
    private func updates(of cluster: EdgeCluster) async throws -> [ClusterUpdate] {
        let names = Set(cluster.openUpdates + [cluster.latestRevision].compactMap(\.self)).sorted()
        let found = try await client.find(ClusterUpdate.self, namespace: cluster.namespace, names: names)
        guard let newest = found.max(by: { $0.order < $1.order }) else { return [] }
        let previous = try await client.find(
            ClusterUpdate.self, namespace: cluster.namespace, name: newest.fromRevision)
        return [previous, newest].compactMap(\.self)
    }
}
