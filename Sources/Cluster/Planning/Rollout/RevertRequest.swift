import APIMachinery
public import CorbelAPI
import Reports
public import ResourceClient
import Revisions

/// Reverts an update, so that the cluster requests what it ran before that update again.
///
/// The cluster's spec gets back what that revision records of it: the versions of profiles, variables, site properties
/// and the backup policy. If the change was elsewhere, such as in a profile, a Secret or an EdgeHost, `spec.revert`
/// keeps it from this cluster, and leaves it in place for the others.
public struct RevertRequest: Sendable {
    /// The plan input, with the reverted spec.
    private let input: PlanInput
    /// The merge patch of the EdgeCluster.
    private let patch: JSONValue

    /// The name of the revision that the cluster returns to.
    public let targetRevision: String

    /// The cluster with the reverted spec.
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
        let updates = try await selection.ofCluster(cluster.name)
        let update = try Self.updateToRevert(among: found.name == name ? [found] : updates, of: cluster)
        let target = Self.revision(before: update, among: updates)
        var input = try await snapshot.input(for: cluster, withRevisions: [target])
        // The previous proxy may have a Secret that the spec no longer names.
        let names = input.revisions.compactMap { $0.settings.site.properties.secretName }
        for secret in try await client.find(Secret.self, namespace: namespace, names: names) {
            input.projectSecrets[secret.name] = secret
        }
        try await self.init(to: target, input)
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

    /// Returns the name of the revision that the cluster as a whole last ran before `update`.
    ///
    /// After an interrupted rollout, `fromRevision` is that rollout's target, which may be the very thing that failed.
    /// It is the result only if `update` has not started, so that the revert cancels it, or if `update` is itself the
    /// way back from that rollout.
    ///
    /// - Parameter updates: The cluster's updates, the newest first.
    static func revision(before update: ClusterUpdate, among updates: [ClusterUpdate]) -> String {
        guard update.startedAt != nil else { return update.fromRevision }
        let completed = updates.reduce(update.fromRevision) { revision, earlier in
            earlier.toRevision == revision && earlier.phase != .completed ? earlier.fromRevision : revision
        }
        let isWayBack = ObjectName.digest(ofRevision: completed) == ObjectName.digest(ofRevision: update.toRevision)
        return isWayBack ? update.fromRevision : completed
    }

    /// - Throws: `UserFacingError` if an update may be in progress, or if the previous revision was deleted.
    private init(to name: String, _ input: PlanInput) async throws {
        if let running = input.ownUpdates.first(where: \.mayBeUnderWay) { throw Self.error(while: running) }
        guard let target = input.revisions.first(where: { $0.name == name }) else {
            throw UserFacingError("the previous revision, \(name), no longer exists")
        }
        var reverted = input
        reverted.cluster = Self.restoring(target, in: input.cluster)
        let digest: String
        do {
            digest = try await reverted.plan(readsLayers: false).revision.digest
        } catch is UserFacingError {
            // The previous versions of the profiles may be gone, or may have been edited.
            reverted.cluster.profiles = input.cluster.profiles
            reverted.cluster.variables = input.cluster.variables
            digest = try await reverted.plan(readsLayers: false).revision.digest
        }
        if digest != target.digest {
            reverted.cluster.revert = Revert {
                $0.from = digest
                $0.to = target.digest
            }
        }
        patch = ["spec": MergePatch.make(from: input.cluster.spec, to: reverted.cluster.spec)]
        self.input = reverted
        targetRevision = name
    }

    /// Returns the cluster with what a revision records of its spec. Removed SSH keys stay removed.
    private static func restoring(_ target: ClusterRevision, in cluster: EdgeCluster) -> EdgeCluster {
        var restored = cluster
        restored.revert = nil
        restored.profiles = target.profiles.map { profile in
            ProfileReference {
                $0.name = profile.name
                $0.version = profile.version
                // A revision has only the effect of the cluster's own values, which may be secret.
                $0.overrides = cluster.profiles.first { $0.name == profile.name }?.overrides ?? []
            }
        }
        let values = target.variables.compactMap { variable in variable.value.map { (variable.name, $0) } }
        restored.variables = Dictionary(values) { $1 }
        restored.siteProperties = target.settings.site.properties
        if let endpoint = target.settings.endpoints?.served.first ?? cluster.firstEndpoint,
            endpoint != (cluster.network ?? NetworkSpec()).endpoint
        {
            restored.network = cluster.network ?? NetworkSpec()
            restored.network?.controlPlaneEndpoint = endpoint.host == nil ? nil : endpoint
        }
        restored.backup = target.settings.backup
        let reached = cluster.currentSettings?.caRotation ?? CARotation()
        restored.caRotation = max(target.settings.caRotation, reached)
        return restored
    }

    /// Returns the plan of the revert.
    ///
    /// - Throws: `UserFacingError` if hosts cannot return to the revision, as after a minor upgrade of Kubernetes.
    public func plan() async throws -> ClusterPlan { try await input.plan() }

    /// Whether the hub creates an update for the revert. It does not if the reverted update never started.
    public func needsUpdate(_ plan: ClusterPlan) -> Bool {
        input.revisions.first { $0.name == plan.plan.fromRevision }?.digest != plan.revision.digest
    }

    /// Writes the reverted spec.
    public func apply(with client: any ResourceClient) async throws {
        try await RevertPlan.apply(patch, to: clusterKey, with: client)
    }

    /// Returns the plan together with what a client needs to carry it out.
    func summary() async throws -> RevertPlan {
        let plan = try await plan()
        return RevertPlan(PlanSummary(plan), patch: patch, needsUpdate: needsUpdate(plan))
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
}
