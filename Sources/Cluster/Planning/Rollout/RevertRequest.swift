public import CorbelAPI
import Reports
public import ResourceClient
public import Revisions

/// Reverts an update by restoring the profiles and variables of its `fromRevision` in the cluster's spec.
public struct RevertRequest: Sendable {
    /// The plan input, with the reverted spec.
    private let input: PlanInput
    /// The merge patch of the EdgeCluster.
    private let patch: JSONValue
    private let target: ClusterRevision

    /// The cluster with the previous profiles and variables.
    public var cluster: EdgeCluster { input.cluster }
    public var clusterKey: ObjectKey { input.cluster.key }

    /// Prepares the revert without writing anything.
    ///
    /// - Parameter name: The name of an update, or of a cluster whose latest change to revert.
    /// - Throws: `UserFacingError` if there is nothing to revert, or if the cluster is being updated.
    public init(
        of name: String, in namespace: String, _ client: any ResourceClient, planning: any PlanningService
    )
        async throws
    {
        let selection = UpdateSelection(client: client, namespace: namespace)
        let found = try await selection.find(name)
        guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: found.clusterName),
            !cluster.isDeleting
        else { throw UserFacingError("cluster \(found.clusterName) no longer exists") }
        let snapshot = try await PlanSnapshot(
            client, planning: planning, cluster: cluster, original: cluster, applied: [])
        let updates = found.name == name ? [found] : try await selection.ofCluster(cluster.name)
        let update = try Self.updateToRevert(among: updates, of: cluster)
        let input = try await snapshot.input(for: cluster, withRevisions: [update.fromRevision])
        try self.init(of: update, input)
    }

    /// Returns the newest update that has started or that leads to the cluster's `latestRevision`.
    ///
    /// - Parameter updates: The cluster's updates, the newest first.
    /// - Throws: `UserFacingError` if there is none.
    static func updateToRevert(among updates: [ClusterUpdate], of cluster: EdgeCluster) throws -> ClusterUpdate {
        let found = updates.first { $0.startedAt != nil || $0.toRevision == cluster.latestRevision }
        if let found { return found }
        throw UserFacingError(
            "nothing to revert: no update of \(cluster.name) is pending or has changed a host",
            hint: "to make any other change, use `corbel apply`")
    }

    /// - Throws: `UserFacingError` if an update may be in progress, or if the previous revision was deleted.
    private init(of update: ClusterUpdate, _ input: PlanInput) throws {
        if let running = input.ownUpdates.first(where: \.mayBeUnderWay) { throw Self.error(while: running) }
        guard let target = input.revisions.first(where: { $0.name == update.fromRevision }) else {
            throw UserFacingError("the previous revision, \(update.fromRevision), no longer exists")
        }
        self.target = target
        var reverted = input
        reverted.cluster.profiles = target.profiles.map { profile in
            ProfileReference {
                $0.name = profile.name
                $0.version = profile.version
                // A revision does not record the cluster's own values, which may be secret.
                $0.overrides = input.cluster.profiles.first { $0.name == profile.name }?.overrides ?? []
            }
        }
        let values = target.variables.compactMap { variable in variable.value.map { (variable.name, $0) } }
        reverted.cluster.variables = Dictionary(values) { $1 }
        patch = Self.patch(from: input.cluster, to: reverted.cluster)
        self.input = reverted
    }

    /// Returns the plan of the revert.
    ///
    /// - Throws: `UserFacingError` if the old profiles and variables no longer yield the old revision.
    public func plan() async throws -> ClusterPlan {
        let plan = try await input.plan()
        guard plan.revision.digest == target.digest else {
            let diff = RevisionDiff(from: target, to: plan.revision)
            let layers = diff.changedLayers.map(\.name).joined(separator: ", ")
            throw UserFacingError(
                "cannot revert to \(target.name), because these layers would still differ: \(layers)",
                hint: "a revert restores only the versions of profiles, and variables. Use `corbel apply` to undo "
                    + "edits of a profile, of a sensitive variable, or of the cluster's values in "
                    + "spec.profiles[].layers")
        }
        return plan
    }

    /// Whether the hub creates an update for the revert. It does not if the reverted update never started.
    public func needsUpdate(_ plan: ClusterPlan) -> Bool {
        input.revisions.first { $0.name == plan.plan.fromRevision }?.digest != plan.revision.digest
    }

    /// Restores the previous profiles and variables in the cluster's spec.
    public func apply(with client: any ResourceClient) async throws {
        _ = try await client.amendSpec(of: clusterKey, by: "corbel-revert") { _ in patch }
    }

    /// Checks that `plan`, which the user has reviewed, contains every host of `update` with the same revision.
    ///
    /// - Throws: `UserFacingError` if the cluster has changed in the meantime.
    public static func check(_ update: ClusterUpdate, against plan: UpdatePlan) throws {
        let shown = Set(plan.hosts.map { [$0.name, $0.fromRevision] })
        let unseen = update.plan.hosts.filter { !shown.contains([$0.name, $0.fromRevision]) }
        guard !unseen.isEmpty else { return }
        let names = unseen.map(\.name).joined(separator: ", ")
        // Repeating the command would undo the revert.
        throw UserFacingError(
            "restored the previous spec, but did not approve \(update.name): the plan did not show its changes to "
                + names,
            hint: "review and approve it with `corbel approve \(update.name) -n \(update.namespace)`")
    }

    private static func error(while update: ClusterUpdate) -> UserFacingError {
        guard update.isAborted else {
            return UserFacingError(
                "\(update.name) is in progress, or may have started at an unreachable site",
                hint: "stop it first with `corbel rollout abort \(update.name) -n \(update.namespace)`")
        }
        return UserFacingError(
            "\(update.name) is being aborted, but its site has not confirmed that yet",
            hint: "check it with `corbel explain \(update.name) -n \(update.namespace)`, then try again")
    }

    private static func patch(from old: EdgeCluster, to new: EdgeCluster) -> JSONValue {
        EdgeCluster.mergePatch { patch in
            patch.profiles = new.profiles
            // In a merge patch, null removes a variable.
            patch.variables = old.variables.mapValues { _ in JSONValue.null }.merging(new.variables) { $1 }
        }
    }
}
