import ClusterControllers
import ControlLoop
import CorbelAPI

// The preflight checks of a move.
extension ClusterMove {
    static let isArriving = "the cluster is arriving at this hub: finish or abort that move at the hub that it leaves"

    func blockers(to hub: HubAssignment) -> [String] {
        guard let move = cluster.move else { return unsettled + conflicts }
        if move.phase == .arriving { return [Self.isArriving] }
        let isSameHub = move.hub.hostCA == hub.hostCA
        if move.phase == .left { return isSameHub ? [] : ["the cluster has left for another hub, \(move.hub.url)"] }
        if cluster.isRestored { return ["the source hub was restored during the move: run it with --abort"] }
        guard isSameHub, move.hub.url == hub.url else {
            return ["a move to \(move.hub.url) is under way: name that hub, or run the command with --abort"]
        }
        return conflicts
    }

    /// What the source and the site have to finish first, because the target could not continue it.
    private var unsettled: [String] {
        let explain = "see `corbel explain \(cluster.name) -n \(cluster.namespace)`"
        if cluster.isDeleting { return ["the cluster is being deleted"] }
        guard cluster.isAtSite, cluster.pivot?.step == .deleted, !cluster.isRestored, !cluster.requestsForceDetach
        else { return ["the cluster has not finished its pivot, or is being recovered: \(explain)"] }
        let open = Set(cluster.openUpdates + objects.updates.filter { !$0.isFinal }.map(\.name)).sorted()
        if !open.isEmpty { return open.map { "the update \($0) is open: complete it, or revert the change" } }
        let restores = objects.source.list(ClusterRestore.self, namespace: cluster.namespace)
        let checks: [(holds: Bool, otherwise: String)] = [
            (cluster.runsDesiredRevision && cluster.isTrue(.profilesResolved), "it does not run its profiles"),
            (cluster.membersGeneration == cluster.generation, "its site has not confirmed the latest spec"),
            (cluster.isTrue(.hostsClaimed), "its pools name hosts that it cannot use"),
            (objects.hosts.allSatisfy { $0.publicKeyDigest != nil }, "not all of its hosts have registered"),
            (cluster.awaitingReset.isEmpty, "it has hosts to reset"),
            (cluster.snapshotRequests.deleted.isEmpty, "its site is deleting snapshots"),
            (!restores.contains { $0.clusterName == cluster.name && !$0.isFinal }, "it is being restored"),
        ]
        return checks.filter { !$0.holds }.map { "\($0.otherwise): \(explain)" }
    }

    /// What a move would take away from the target's other clusters, or change for them.
    private var conflicts: [String] {
        if let namesake, !isCopy(namesake) { return ["the target hub has another cluster named \(cluster.name)"] }
        var found: [String] = []
        for object in objects.shared {
            guard let other = target[object.key], other.spec != object.spec || other.json["data"] != object.json["data"]
            else { continue }
            found.append("\(object.key) differs at the target hub: make both equal, or delete it there")
        }
        for host in objects.hosts {
            guard let other = hostAtTarget(host.name) else { continue }
            let isFree = other.consumerCluster == nil || other.consumerCluster == cluster.name
            if !isFree || (other.publicKeyDigest ?? other.signingRequestDigest) != host.publicKeyDigest {
                found.append("the target hub has another host named \(host.name): delete or replace one of them")
            } else if other.isRevoked, !host.isRevoked {
                found.append(
                    "the target hub has revoked \(host.name): replace the host, or clear spec.revoked there"
                        + "; a replaced host loses its local volumes")
            }
        }
        return found + affectedClusters
    }

    private var affectedClusters: [String] {
        let known = target.list(ClusterProfile.self, namespace: cluster.namespace)
        let all = known + objects.profiles
        return target.list(EdgeCluster.self, namespace: cluster.namespace).compactMap { other -> String? in
            let changed = other.profiles.first { $0.profile(among: known)?.version != $0.profile(among: all)?.version }
            guard other.name != cluster.name, let changed else { return nil }
            return "the target hub's cluster \(other.name) would get another version of \(changed.name): pin its own"
        }
    }
}
