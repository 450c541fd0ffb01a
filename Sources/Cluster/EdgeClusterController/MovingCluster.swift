import ClusterControllers
import ControlLoop
import CorbelAPI
import Revisions

/// Reconciles an EdgeCluster that this hub does not manage because of a `ClusterMove`. Nothing here reaches the site.
struct MovingCluster {
    let cluster: EdgeCluster
    let move: MoveState
    let snapshot: Snapshot
    let resolver: any RevisionResolver
    let settings: ResolvedSettings
    let now: Timestamp

    private var hosts: [EdgeHost] {
        snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
    }

    var outcome: Outcome {
        // Until the hosts are redirected, this object is the only record that the move is committed.
        let told: Set<MoveState.Phase> = Set(hosts.compactMap { $0.move?.phase })
        if cluster.isDeleting, told != [.leaving] { return removal }
        var (status, decision) = (cluster, Decision())
        if move.phase == .arriving, let condition = check { status.set(condition, now: now) }
        if move.phase == .left {
            status.health = nil
            status.waits = cluster.hubWaits
            status.json[path: FieldSchema.conditions.path] = nil
        }
        status.setWaits([wait], by: EdgeCluster.hubWaitAuthor, now: now)
        decision.wait(wait)
        decision.updateStatus(status, from: cluster)
        return decision.outcome
    }

    /// Whether this hub would leave the cluster as it is; `nil` until that is known. The move commits only then, so the
    /// check also proves that this reconciler sees the hosts, which it would otherwise remove from their pools.
    private var check: Condition? {
        let history = RevisionHistory(of: cluster, in: snapshot)
        let known = Set(hosts.filter { $0.publicKeyDigest != nil }.map(\.name))
        guard let latest = history.latest, let running = history.running,
            cluster.acceptedPools.allSatisfy({ $0.isProvisioned || known.isSuperset(of: $0.hosts + $0.spares) })
        else { return nil }
        let problem: String
        let resolution = resolver.resolve(history.input(of: cluster, in: snapshot))
        switch history.completing(resolution, of: cluster, with: settings) {
        case .pending: return nil
        case .invalid(let problems): problem = problems.map(\.description).joined(separator: "; ")
        case .resolved(let resolved):
            let next = ClusterRevision.next(for: resolved, of: cluster, after: latest)
            if next.digest == running.digest { return Condition(.profilesResolved, .isTrue, reason: .resolved) }
            problem = "its profiles no longer resolve to \(running.name); `corbel plan` there shows the difference"
        }
        return Condition(.profilesResolved, .isFalse, reason: .invalid, message: problem)
    }

    private var wait: Wait {
        let message =
            switch move.phase {
            case .leaving: "the cluster is moving to \(move.hub.url), and cannot be changed"
            case .arriving: "the cluster is moving to this hub, and cannot be changed"
            case .left: "the cluster has moved to \(move.hub.url); this hub only sends its remaining hosts there"
            }
        return Wait(
            .moving, message, on: cluster.key,
            unblockedBy: "`corbel cluster move \(cluster.name)` finishes; if it has ended, run it again")
    }

    /// Removes the cluster and its hosts from this hub, without resetting them. The record of a revocation stays.
    private var removal: Outcome {
        var decision = Decision()
        // Redirected hosts go last, so that a removal that has started can finish.
        for host in hosts.sorted(by: { $0.move?.phase != .left && $1.move?.phase == .left }) {
            var released = host
            released.consumerCluster = nil
            if host.isRevoked { decision.update(released, from: host) } else { decision.delete(host) }
        }
        if hosts.isEmpty { decision.removeFinalizer(Finalizer.edgeCluster, from: cluster) }
        return decision.outcome
    }
}
