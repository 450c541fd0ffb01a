import APIMachinery
public import CorbelAPI
public import Reports
public import ResourceClient
import Revisions

extension ResourceClient {
    /// Lists the updates of a cluster, or of all clusters if `name` is `nil`. The list is paginated, because the
    /// updates of a large fleet exceed the response size limit.
    public func updates(ofCluster name: String?, in namespace: String) async throws -> [ClusterUpdate] {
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

    /// Returns the hosts that a cluster has claimed or lists, and those with the other names.
    public func hosts(of cluster: EdgeCluster, and others: [String] = []) async throws -> [EdgeHost] {
        let claimed = try await list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        let names = Set(cluster.listedHostKeys.map(\.name) + cluster.members + others).subtracting(claimed.map(\.name))
        let unclaimed = try await find(EdgeHost.self, namespace: cluster.namespace, names: names.sorted())
        return (claimed + unclaimed).sorted { $0.name < $1.name }
    }

    /// Returns some of a project's completed updates, for the forecasts of clusters that have no history.
    public func completedUpdates(in namespace: String) async throws -> [ClusterUpdate] {
        var options = ListOptions(namespace: namespace)
        options.fieldSelector = "status.phase=\(ClusterUpdate.Phase.completed.rawValue)"
        options.limit = 40
        return try await list(ClusterUpdate.groupKind, options).items.map { ClusterUpdate($0) }
    }

    /// Returns whether the hub would refuse an approval now because it has not rehearsed the update yet.
    public func awaitsRehearsal(of update: ClusterUpdate, _ approval: Approval) async throws -> Bool {
        guard update.awaitsRehearsal, !update.isAborted, let body = try? approval.patch(update) else { return false }
        var options = WriteOptions(fieldManager: "corbel")
        options.isDryRun = true
        do {
            _ = try await patch(update.key, .merge, body, subresource: nil, options)
            return false
        } catch let error as StatusError {
            // The approval itself reports every other error.
            return error.causes.contains { $0.field == UpdateApproval.rehearsalField }
        }
    }

    /// Approves an update as it was shown to the user.
    ///
    /// - Throws: `UserFacingError` if its plan or its target revision has changed.
    public func approve(_ shown: ClusterUpdate, _ approval: Approval) async throws -> ClusterUpdate {
        let approved = try await amend(shown.key) { object in
            let live = ClusterUpdate(object)
            guard live.plan == shown.plan, live.toRevision == shown.toRevision else {
                throw UserFacingError(
                    "\(shown.name) has changed in the meantime",
                    hint: "review it again with `corbel approve \(shown.name) -n \(shown.namespace)`")
            }
            return try approval.patch(live)
        }
        return ClusterUpdate(approved)
    }
}
