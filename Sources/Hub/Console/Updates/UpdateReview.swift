import CorbelAPI
import Planning
import Reports
import Revisions

/// An update, and what its cluster and hosts say about it. The user may be allowed to read only the update.
struct UpdateReview: Sendable {
    let update: ClusterUpdate
    var cluster: EdgeCluster?
    var site = SiteConnectivity.notPivoted
    /// What would delay the update, while it awaits approval.
    var preflight: Preflight?
    /// Whether the user may approve, pause, resume and abort the update.
    var mayDecide = false
    /// Whether the update is the cluster's latest change, and the user may change the cluster and approve.
    var mayRevert = false
}

extension UpdateReview {
    /// Reads the update that the route's parameters identify.
    init(_ context: PageContext) async throws {
        let update = try await context.registry.completed(context.read(ClusterUpdate.self), now: context.now)
        let namespace = update.namespace
        self.init(update: update)
        mayDecide = await context.may("patch", ClusterUpdate.self, in: namespace, name: update.name)
        guard let cluster = try await context.find(EdgeCluster.self, in: namespace, name: update.clusterName) else {
            return
        }
        // A project may have thousands of hosts, so they are read by name.
        let names = Set(cluster.members + cluster.pools.flatMap { $0.hosts + $0.spares }).sorted()
        let hosts = try await context.find(EdgeHost.self, in: namespace, names: names)
        self.cluster = cluster
        site = SiteConnectivity(cluster, hosts: hosts)
        if update.awaitsApproval, !hosts.isEmpty {
            var checks = UpdatePreflight(client: context.client, images: context.images)
            preflight = try await checks.check(update, now: context.now)
        }
        if update.toRevision == cluster.latestRevision, mayDecide, !cluster.isDeleting {
            mayRevert = await context.may("patch", EdgeCluster.self, in: namespace, name: cluster.name)
        }
    }
}
