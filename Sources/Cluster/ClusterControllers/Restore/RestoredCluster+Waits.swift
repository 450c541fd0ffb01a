import ControlLoop
import CorbelAPI

/// What a restored cluster waits for, and what would end that.
extension RestoredCluster {
    /// Members that the spec names but the hub has not claimed. Without a claim, it would remove them from the
    /// cluster, which is right for revoked ones alone.
    var unclaimedMembers: [String] {
        let named = Set(cluster.pools.flatMap { $0.hosts + $0.spares })
        return cluster.members.filter { name in
            let host = scope.snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name)
            return named.contains(name) && !claims.held.contains(name) && host?.isRevoked != true
        }
    }

    func wait(_ decision: inout Decision, insteadOf stored: EdgeCluster) {
        let missing = cluster.siteReport == nil ? [] : unclaimedMembers
        let (problem, end) = obstacle(missing)
        let time = cluster.annotation(Annotation.restored) ?? ""
        let message = "the hub was restored from a backup of \(time) and does not change the cluster: \(problem)"
        let hosts = missing.map { EdgeHost.key(namespace: cluster.namespace, name: $0) }
        let obstacles = claims.waits.filter { wait in wait.on.map(hosts.contains) ?? false }
        let waits = [Wait("Restored", message, on: cluster.key, unblockedBy: end)] + obstacles
        var status = cluster
        // Any of them may have been used after the backup was made.
        status.use(approvals: status.namedApprovals)
        // All other waits are as old as the backup.
        let own = (status.json["status", "waits"]?.arrayValue ?? []).filter {
            $0["by"]?.stringValue == EdgeClusterStatus.author
        }
        status.json["status", "waits"] = .array(own)
        status.setWaits(waits, by: EdgeClusterStatus.author, now: now)
        status.json["status", "health"] = health(because: message)
        decision.wait(waits)
        decision.updateStatus(ClusterConditions(of: status, updates: scope.updates).written(now: now), from: stored)
    }

    /// Returns what keeps the hub from taking the cluster over, and what would end that.
    private func obstacle(_ missing: [String]) -> (problem: String, end: String) {
        if hasSuccessor {
            return (
                "it was being deleted, and its site runs one of the same name that was created later",
                "this one is removed with `kubectl patch edgecluster \(cluster.name) --namespace "
                    + "\(cluster.namespace) --type=merge --patch '{\"metadata\":{\"finalizers\":null}}'`, and the "
                    + "later one is applied again with the annotation `\(Annotation.restored): now`"
            )
        }
        let unconfirmed = unconfirmed
        if !unconfirmed.isEmpty {
            return (
                "its site names objects that do not belong to the cluster according to the backup: "
                    + unconfirmed.joined(separator: ", "), confirmation(of: unconfirmed)
            )
        }
        if !missing.isEmpty {
            return (
                "the site has members that are not claimed here: \(missing.joined(separator: ", "))",
                "the hosts register, are approved and belong to no other cluster"
            )
        }
        return (
            "its site has not yet reported what it runs",
            "the link to the site is up; or, if the whole control plane was replaced after the backup, "
                + "\(confirmation(of: ["control-plane/NAME"])); or, if \(endWithoutSite)"
        )
    }

    /// What a user does about a cluster that no site can report about.
    private var endWithoutSite: String {
        let reclaim = "`corbel reclaim \(cluster.name) -n \(cluster.namespace)`"
        let lost = "the site is permanently lost, or the cluster was deleted after the backup, \(reclaim)"
        guard cluster.plane == .hub else { return lost }
        return "the cluster has not reached a site yet, `kubectl annotate edgecluster \(cluster.name) "
            + "--namespace \(cluster.namespace) \(Annotation.restored)-`; or, if \(lost)"
    }

    private func confirmation(of names: [String]) -> String {
        let confirmed = cluster.annotation(Annotation.restoredWith).map { [$0] } ?? []
        return "a user confirms that they belong to the cluster: `kubectl annotate edgecluster \(cluster.name) "
            + "--namespace \(cluster.namespace) --overwrite "
            + "\(Annotation.restoredWith)=\((confirmed + names).joined(separator: ","))`"
    }

    /// Returns an Unknown health, with the outdated health from the backup kept in `reported`.
    private func health(because message: String) -> JSONValue? {
        guard let health = cluster.json["status", "health"] else { return nil }
        return [
            "level": "Unknown", "reasons": [["level": "Unknown", "reason": "Restored", "message": .string(message)]],
            "reported": health["reported"] ?? health,
        ]
    }
}
