public import CorbelAPI
public import Reports
public import ResourceClient

/// Finds clusters by their names or labels, with their newest updates.
public struct FleetSelection: Sendable {
    private let client: any ResourceClient
    private let namespace: String?
    private let names: [String]
    private let selector: String

    /// - Parameters:
    ///   - namespace: `nil` for all namespaces.
    ///   - names: The clusters, in the order in which to update them; empty for all that `selector` matches.
    public init(client: any ResourceClient, namespace: String?, names: [String], selector: String) {
        self.client = client
        self.namespace = namespace
        self.names = names
        self.selector = selector
    }

    /// Returns a member for the newest update of each cluster, and one for its predecessor, whose outcome counts until
    /// the newest update is approved.
    ///
    /// - Parameter known: The result of the previous call. Its unapproved updates are not refreshed, so that the user
    ///   approves exactly what was shown.
    /// - Throws: `UserFacingError` if no cluster matches, or if a named cluster is missing in the first call.
    public func members(after known: [FleetMember]? = nil) async throws -> [FleetMember] {
        // A site reports its health before it completes an update. Reading the updates first ensures that the health
        // is at least as recent.
        let followed = Dictionary(grouping: try await refreshed(known ?? []), by: \.cluster.key)
        var members: [FleetMember] = []
        for cluster in try await clusters(ignoringMissing: known != nil) where !cluster.isDeleting {
            var current = followed[cluster.key] ?? []
            if !current.contains(where: { $0.update.toRevision == cluster.latestRevision }) {
                let names = current.map(\.update.name)
                let found = try await updates(of: cluster).filter { !names.contains($0.name) }
                // A new update supersedes an unapproved one.
                if !found.isEmpty { current.removeAll(where: \.update.awaitsApproval) }
                current += found.map { update in
                    let isUnseen = known != nil && update.awaitsApproval
                    return FleetMember(
                        cluster: cluster, update: update, blocker: isUnseen ? "it is newer than what was shown" : nil)
                }
            }
            for index in current.indices { current[index].cluster = cluster }
            members += current
        }
        return members
    }

    /// Rereads the updates that may have changed.
    private func refreshed(_ members: [FleetMember]) async throws -> [FleetMember] {
        var members = members
        for (index, member) in members.enumerated() where !member.update.isFinal {
            let update = member.update
            // Save a request: the cluster's condition shows that the update is still unapproved.
            let reason = member.cluster.condition(.upToDate)?.reason
            if update.awaitsApproval, reason == .pendingApproval { continue }
            let live = try await client.find(ClusterUpdate.self, namespace: update.namespace, name: update.name)
            if let live, !live.awaitsApproval { members[index].update = live }
        }
        return members
    }

    /// Returns the clusters, including those that are being deleted.
    ///
    /// - Parameter ignoringMissing: Whether to skip named clusters that do not exist.
    /// - Throws: `UserFacingError` if there is no such cluster.
    public func clusters(ignoringMissing: Bool = false) async throws -> [EdgeCluster] {
        var clusters: [EdgeCluster] = []
        if names.isEmpty {
            var options = ListOptions(namespace: namespace)
            options.labelSelector = selector
            clusters = try await client.list(EdgeCluster.groupKind, options).items.map { EdgeCluster($0) }
                .sorted { $0.key < $1.key }
        }
        for name in names where !clusters.contains(where: { $0.name == name }) {
            guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace ?? "", name: name) else {
                if ignoringMissing { continue }
                throw UserFacingError.noCluster(name, in: namespace ?? "")
            }
            clusters.append(cluster)
        }
        guard !clusters.isEmpty else { throw UserFacingError("no cluster matches", hint: UserFacingError.clusterHint) }
        return clusters
    }

    /// Returns the newest update of a cluster, and its predecessor.
    ///
    /// An update is named after its target revision. While an earlier update is in progress, the update to
    /// `latestRevision` does not exist yet.
    private func updates(of cluster: EdgeCluster) async throws -> [ClusterUpdate] {
        let names = Set(cluster.openUpdates + [cluster.latestRevision].compactMap(\.self)).sorted()
        let found = try await client.find(ClusterUpdate.self, namespace: cluster.namespace, names: names)
        guard let newest = found.max(by: { $0.order < $1.order }) else { return [] }
        let previous = try await client.find(
            ClusterUpdate.self, namespace: cluster.namespace, name: newest.fromRevision)
        return [previous, newest].compactMap(\.self)
    }
}
