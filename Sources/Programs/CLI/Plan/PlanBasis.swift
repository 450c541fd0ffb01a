import CorbelAPI
import Profiles
import Reports
import Revisions

/// Everything that determines the plan of one cluster.
struct PlanBasis: Sendable {
    /// The cluster on the server; `nil` if it does not exist yet.
    var before: EdgeCluster?
    /// The cluster as it would become.
    var cluster: EdgeCluster
    var profiles: [ClusterProfile]
    var packs: [Pack]
    var secrets: [Secret]
    var revisions: [ClusterRevision]
    var updates: [ClusterUpdate]
    var edgeHosts: [EdgeHost]
    let resolver: ProfileResolver

    /// - Throws: ``CommandFailure`` with all problems of the profiles.
    func plan() throws -> ClusterPlan {
        let input = ResolutionInput(
            cluster: cluster, profiles: profiles, packs: packs, secrets: secrets, running: current,
            newestKubernetes: origins.newestKubernetes(on: hosts))
        switch resolver.resolve(input) {
        case .refused(let problems):
            let list = problems.map(\.description).joined(separator: "; ")
            throw CommandFailure(
                "the cluster \(cluster.name) cannot be planned: \(list)",
                hint: "correct the problems named in the message; nothing was changed")
        case .resolved(let resolved):
            let revision = ClusterRevision.next(for: resolved, of: cluster, after: own.max { $0.precedes($1) })
            let plan = UpdatePlan(
                from: origins, to: revision, hosts: hosts, pools: cluster.pools.map(\.name), warnings: resolved.warnings
            )
            let made = ownUpdates.first { $0.toRevision == revision.name && ($0.phase == .aborted || !$0.isFinal) }
            return ClusterPlan(
                namespace: cluster.namespace, plan: plan, revision: revision,
                membership: MembershipChange.changes(
                    from: before.map { $0.scaled($0.pools) } ?? [], to: cluster.scaled(cluster.pools)),
                making: making, update: plan.hasChanges ? made : nil)
        }
    }

    /// The progress of a cluster that is still being provisioned.
    private var making: String? {
        guard let before, before.isBeingCreated else { return nil }
        let judgement = ClusterJudgement(before)
        return "\(judgement.readyHosts) of \(judgement.desiredHosts) hosts are ready"
    }

    private var own: [ClusterRevision] { revisions.filter { $0.clusterName == cluster.name } }

    /// The revision that every host runs; before that, the one with which the cluster is being provisioned.
    var current: ClusterRevision? {
        let name = before?.currentRevision ?? before?.latestRevision
        return own.first { $0.name == name }
    }

    var ownUpdates: [ClusterUpdate] { updates.filter { $0.clusterName == cluster.name } }

    /// The time that its hosts took for each step of past updates.
    var durations: StepDurations { StepDurations(observedIn: ownUpdates) }

    /// Returns what would hold up the plan, as far as known now.
    func preflight(of plan: ClusterPlan, now: Timestamp) -> Preflight {
        Preflight(
            of: plan.plan, to: plan.revision, joining: joining(by: plan), cluster: cluster, hosts: edgeHosts,
            updates: ownUpdates, revisions: own, imageBytes: plan.imageBytes, lacksImage: plan.lacksImage, now: now)
    }

    /// Returns the hosts that the change adds; for a cluster that is being provisioned, all that it has yet to claim.
    private func joining(by plan: ClusterPlan) -> Set<String> {
        let brought = plan.membership.filter(\.joins).map(\.host)
        guard before?.isBeingCreated == true else { return Set(brought) }
        let claimed = Set(edgeHosts.filter { $0.consumerCluster == cluster.name }.map(\.name))
        return Set(hosts.map(\.name)).subtracting(claimed)
    }

    private var origins: UpdateOrigins {
        UpdateOrigins(current: current?.name, revisions: own, updates: ownUpdates)
    }

    private var hosts: [RolloutHost] { RolloutHost.serving(cluster, in: cluster.pools) }
}

extension EdgeCluster {
    /// Whether the cluster has yet to run for the first time.
    var isBeingCreated: Bool {
        switch phase {
        case .pending, .provisioning, .pivoting: true
        case .running, .updating, .deleting: false
        }
    }
}
