import ClusterControllers
import ControlLoop
import CorbelAPI

// What a restored cluster waits for, and what ends the wait.
extension RestoredCluster {
    /// Writes the wait, an unknown health and the conditions that follow into the status.
    ///
    /// - Parameter stored: The EdgeCluster that the write replaces.
    func reportWait(_ decision: inout Decision, over stored: EdgeCluster) {
        let missing = cluster.restoreReport == nil ? [] : unclaimedMembers
        let (problem, remedy) = blocker(unclaimed: missing)
        let time = cluster.annotation(Annotation.restored) ?? ""
        let message = "the hub was restored from a backup of \(time) and does not change the cluster: \(problem)"
        let hosts = missing.map { EdgeHost.key(namespace: cluster.namespace, name: $0) }
        let hostWaits = claims.waits.filter { wait in wait.on.map(hosts.contains) ?? false }
        let waits = [Wait(.restored, message, on: cluster.key, unblockedBy: remedy)] + hostWaits
        var status = cluster
        // Any approval in the spec may have been used after the backup.
        status.use(approvals: status.namedApprovals)
        // The waits of other authors are as old as the backup.
        status.waits = status.hubWaits
        status.setWaits(waits, by: EdgeCluster.hubWaitAuthor, now: now)
        if let backedUp = cluster.lastKnownHealth {
            let finding = HealthStatus.Finding(level: .unknown, reason: .restored, message: message)
            status.health = HealthStatus(level: .unknown, findings: [finding])
            status.reportedHealth = backedUp
        }
        decision.wait(waits)
        decision.updateStatus(ClusterConditions(of: status, updates: scope.updates).written(now: now), from: stored)
    }

    /// Returns why the hub cannot resume the cluster, and what a user can do about it.
    private func blocker(unclaimed missing: [String]) -> (problem: String, remedy: String) {
        if cluster.siteRunsSuccessor {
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
            "the site is connected to the hub; or, if the whole control plane was replaced after the backup, "
                + "\(confirmation(of: ["control-plane/NAME"])); or, if \(remedyWithoutSite)"
        )
    }

    /// The remedy for a cluster that no site will report on.
    private var remedyWithoutSite: String {
        let command = "`corbel cluster force-detach \(cluster.name) -n \(cluster.namespace)` (loses its data)"
        let lost = "the site is permanently lost, or the cluster was deleted after the backup, \(command)"
        guard cluster.owner == .hub else { return lost }
        return "the cluster has not reached a site yet, `kubectl annotate edgecluster \(cluster.name) "
            + "--namespace \(cluster.namespace) \(Annotation.restored)-`; or, if \(lost)"
    }

    private func confirmation(of names: [String]) -> String {
        let confirmed = cluster.annotation(Annotation.restoredWith).map { [$0] } ?? []
        return "a user confirms that they belong to the cluster: `kubectl annotate edgecluster \(cluster.name) "
            + "--namespace \(cluster.namespace) --overwrite "
            + "\(Annotation.restoredWith)=\((confirmed + names).joined(separator: ","))`"
    }
}
