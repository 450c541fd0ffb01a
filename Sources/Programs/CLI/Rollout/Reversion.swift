import CorbelAPI
import Reports
import Revisions

/// The reversal of an update: an intent that leads back to the previous revision.
struct Reversion: Sendable {
    /// The cluster as it would become.
    let basis: PlanBasis
    /// The merge patch of the EdgeCluster.
    let patch: JSONValue
    private let target: ClusterRevision

    /// Returns the update to revert: the newest one that has touched a host or that the intent still requests.
    ///
    /// - Parameter updates: The cluster's updates, the newest first.
    /// - Throws: ``CommandFailure`` if there is none.
    static func subject(among updates: [ClusterUpdate], of cluster: EdgeCluster) throws -> ClusterUpdate {
        let found = updates.first {
            $0.json["status", "startedAt"] != nil || $0.toRevision == cluster.latestRevision
        }
        if let found { return found }
        throw CommandFailure(
            "no update of \(cluster.name) is pending or has changed a host: there is nothing to revert",
            hint: "to make any other change, use `corbel apply`")
    }

    /// - Throws: ``CommandFailure`` while an update of the cluster may be under way, or if the old revision is gone.
    init(of update: ClusterUpdate, _ basis: PlanBasis) throws {
        if let running = basis.ownUpdates.first(where: \.mayBeUnderWay) { throw Self.refusal(while: running) }
        guard let target = basis.revisions.first(where: { $0.name == update.fromRevision }) else {
            throw CommandFailure("the revision \(update.fromRevision) that the update started from no longer exists")
        }
        self.target = target
        patch = Self.patch(of: basis.cluster, to: target)
        var changed = basis
        changed.cluster.json["spec", "profiles"] = patch["spec", "profiles"]
        changed.cluster.json["spec", "variables"] = Self.variables(of: target)
        self.basis = changed
    }

    /// Returns the plan of the reversal.
    ///
    /// - Throws: ``CommandFailure`` if the profiles have changed since: the intent only refers to them.
    func plan() throws -> ClusterPlan {
        let plan = try basis.plan()
        guard plan.revision.digest == target.digest else {
            let diff = RevisionDiff(from: target, to: plan.revision)
            let layers = diff.layers.filter { $0.kind != .unchanged }.map(\.layer).joined(separator: ", ")
            throw CommandFailure(
                "the profiles of \(target.name) have changed since; layers that differ: \(layers)",
                hint: "apply the profiles of that revision again, with the same versions, then repeat the command"
            )
        }
        return plan
    }

    /// Whether the hub creates an update for the reversal. It does not if the reverted change never began.
    func needsUpdate(_ plan: ClusterPlan) -> Bool {
        basis.revisions.first { $0.name == plan.plan.fromRevision }?.digest != plan.revision.digest
    }

    private static func refusal(while update: ClusterUpdate) -> CommandFailure {
        guard update.isAborted else {
            return CommandFailure(
                "the update \(update.name) is in progress, or may be at a site that is unreachable",
                hint: "stop it first with `corbel rollout abort \(update.name) -n \(update.namespace)`")
        }
        return CommandFailure(
            "the update \(update.name) is being aborted, but its site has not reported yet that it has stopped",
            hint:
                "run `corbel explain \(update.name) -n \(update.namespace)` to see what it is waiting for, then "
                + "repeat the command"
        )
    }

    private static func variables(of revision: ClusterRevision) -> JSONValue {
        .object(
            JSONObject(revision.variables.compactMap { variable in variable.value.map { (variable.name, $0) } }) { $1 })
    }

    /// Sets variables that the target does not have to null, by which a merge patch removes them.
    private static func patch(of cluster: EdgeCluster, to target: ClusterRevision) -> JSONValue {
        var variables = Self.variables(of: target)
        for name in cluster.variables.keys.sorted() where variables[name] == nil { variables[name] = .null }
        let profiles = target.profiles.map { profile -> JSONValue in
            ["name": .string(profile.name), "version": .string(profile.version)]
        }
        return ["spec": ["profiles": .array(profiles), "variables": variables]]
    }
}
