import CorbelAPI
import Profiles
import Reports
import Revisions

/// The objects from which the plan of one cluster is computed.
struct PlanInput: Sendable {
    /// The live cluster; `nil` if it does not exist yet.
    var before: EdgeCluster?
    /// The cluster after the apply.
    var cluster: EdgeCluster
    var profiles: [ClusterProfile]
    var packs: [Pack]
    var secrets: [Secret]
    var revisions: [ClusterRevision]
    var updates: [ClusterUpdate]
    var edgeHosts: [EdgeHost]
    let resolver: ProfileResolver

    /// - Throws: `UserFacingError` with all problems of the profiles.
    func plan() throws(UserFacingError) -> ClusterPlan {
        let input = ResolutionInput(
            cluster: cluster, profiles: profiles, packs: packs, secrets: secrets, running: current,
            newestKubernetes: origins.newestKubernetes(on: hosts))
        switch resolver.resolve(input) {
        case .invalid(let problems):
            let list = problems.map(\.description).joined(separator: "; ")
            throw UserFacingError(
                "\(cluster.name) cannot be planned: \(list)",
                hint: "correct these problems; nothing was changed")
        case .resolved(let resolved):
            let revision = ClusterRevision.next(for: resolved, of: cluster, after: ownRevisions.max { $0.precedes($1) })
            let plan = UpdatePlan(
                from: origins, to: revision, hosts: hosts, pools: cluster.pools.map(\.name), warnings: resolved.warnings
            )
            let update = ownUpdates.first { $0.toRevision == revision.name && ($0.phase == .aborted || !$0.isFinal) }
            return ClusterPlan(
                namespace: cluster.namespace, plan: plan, revision: revision,
                membership: MembershipChange.changes(
                    from: before.map { $0.scaled($0.pools) } ?? [], to: cluster.scaled(cluster.pools)),
                provisioning: provisioning, update: plan.hasChanges ? update : nil)
        }
    }

    /// The progress of a cluster that is still being provisioned.
    private var provisioning: String? {
        guard let before, before.isProvisioning else { return nil }
        return "\(before.readyHosts) of \(before.desiredHosts) hosts are ready"
    }

    private var ownRevisions: [ClusterRevision] { revisions.filter { $0.clusterName == cluster.name } }

    /// The current revision; during provisioning, the latest one.
    var current: ClusterRevision? {
        let name = before?.currentRevision ?? before?.latestRevision
        return ownRevisions.first { $0.name == name }
    }

    var ownUpdates: [ClusterUpdate] { updates.filter { $0.clusterName == cluster.name } }

    /// The step durations observed in the cluster's past updates.
    var durations: StepDurations { StepDurations(observedIn: ownUpdates) }

    /// Runs the preflight checks of a plan.
    func preflight(of plan: ClusterPlan, now: Timestamp) -> Preflight {
        Preflight(
            of: plan.plan, to: plan.revision, joining: joining(by: plan), cluster: cluster, hosts: edgeHosts,
            updates: ownUpdates, revisions: ownRevisions, imageBytes: plan.imageBytes, lacksImage: plan.lacksImage,
            now: now)
    }

    /// Returns the hosts that the plan adds; during provisioning, all hosts that are not claimed yet.
    private func joining(by plan: ClusterPlan) -> Set<String> {
        let added = plan.membership.filter(\.joins).map(\.host)
        guard before?.isProvisioning == true else { return Set(added) }
        let claimed = Set(edgeHosts.filter { $0.consumerCluster == cluster.name }.map(\.name))
        return Set(hosts.map(\.name)).subtracting(claimed)
    }

    private var origins: UpdateOrigins {
        UpdateOrigins(current: current?.name, revisions: ownRevisions, updates: ownUpdates)
    }

    private var hosts: [PlannedHost] { PlannedHost.active(of: cluster, in: cluster.pools) }
}

extension EdgeCluster {
    /// Whether the cluster has never reached the phase `Running`.
    var isProvisioning: Bool {
        switch self.phase {
        case .pending, .provisioning, .pivoting: true
        case .running, .updating, .deleting: false
        }
    }
}
