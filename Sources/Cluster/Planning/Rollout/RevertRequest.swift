import APIMachinery
public import CorbelAPI
import Profiles
import Reports
public import ResourceClient
import Revisions

/// Reverts an update, so that the cluster requests what it ran before that update again.
///
/// The cluster's spec gets back the versions of its profiles, its variables and values, its site properties and its
/// backup policy. `spec.revertedEdits` keeps edits of profiles from this cluster, and `spec.revert` any other change.
/// Both leave the change in place for other clusters. The same write approves the way back, for which the hub aborts an
/// update in progress.
public struct RevertRequest: Sendable {
    /// The most bytes of one reverted edit. A larger one is left to `spec.revert`.
    private static let editLimit = 64 << 10

    /// The plan of the way back. If an update is in progress, it assumes that every host has received it.
    public let plan: ClusterPlan
    /// The cluster with the reverted spec.
    public let cluster: EdgeCluster
    /// What a client needs to carry the revert out.
    public let summary: RevertPlan

    /// Plans the revert without writing anything.
    ///
    /// - Parameter name: The name of an update, or of a cluster whose latest change to revert.
    /// - Throws: `UserFacingError` if there is nothing to revert, or if hosts cannot return to the previous revision,
    ///   as after a minor upgrade of Kubernetes.
    public init(
        of name: String, in namespace: String, _ client: any ResourceClient, planning: any PlanningService,
        now: Timestamp
    ) async throws {
        let selection = UpdateSelection(client: client, namespace: namespace)
        let found = try await selection.find(name)
        guard let live = try await client.find(EdgeCluster.self, namespace: namespace, name: found.clusterName),
            !live.isDeleting
        else { throw UserFacingError("cluster \(found.clusterName) no longer exists") }
        let snapshot = try await PlanSnapshot(client, planning: planning, originals: [live], applied: [])
        let stored = try await selection.ofCluster(live.name)
        let update = try Self.updateToRevert(among: found.name == name ? [found] : stored, of: live)
        let previous = Self.revision(before: update, among: stored)
        var input = try await snapshot.input(
            for: live, updates: stored.map { Self.assumingAborted($0, now: now) },
            withRevisions: [previous, update.toRevision])
        guard let target = input.revisions.first(where: { $0.name == previous }) else {
            throw UserFacingError("the previous revision, \(previous), no longer exists")
        }
        // The previous proxy may have a Secret that the spec no longer names.
        let names = input.revisions.compactMap { $0.settings.site.properties.secretName }
        for secret in try await client.find(Secret.self, namespace: namespace, names: names) {
            input.projectSecrets[secret.name] = secret
        }
        let texts = try await client.find(
            SpecRevision.self, namespace: namespace, names: Array((target.sources ?? [:]).values))
        let running = stored.first(where: \.mayBeUnderWay)
        do {
            (cluster, plan) = try await Self.plan(from: update, backTo: target, texts, input, now: now)
        } catch let error as UserFacingError where !error.isTransient {
            let abort = running.map { "; `corbel rollout abort \($0.name) -n \(namespace)` stops the update" }
            throw UserFacingError(
                "the update \(update.citation) cannot be reverted: "
                    + error.message.trimmingPrefix("\(live.name) cannot be planned: "),
                hint: "nothing was changed\(abort ?? ""); to go on, correct the profile")
        }
        let start = input.revisions.first { [plan] in $0.name == plan.plan.fromRevision }
        var dropped = stored.prefix { $0.name != update.name }.filter { $0.startedAt != nil }.map(\.citation)
        if let start, let latest = input.revisions.first(where: { $0.name == live.latestRevision }),
            latest.name != update.toRevision, latest.digest != start.digest, latest.digest != target.digest
        {
            dropped.insert("\"\(UpdatePlan(from: start, to: latest, hosts: [], pools: []).title)\"", at: 0)
        }
        summary = RevertPlan(
            PlanSummary(plan), of: live, patch: ["spec": MergePatch.make(from: live.spec, to: cluster.spec)],
            needsUpdate: start?.digest != plan.revision.digest, aborts: running, reverts: [update.citation] + dropped)
    }

    private static func plan(
        from update: ClusterUpdate, backTo target: ClusterRevision, _ texts: [SpecRevision], _ input: PlanInput,
        now: Timestamp
    ) async throws -> (EdgeCluster, ClusterPlan) {
        var reverted = input
        reverted.cluster = restoring(target, in: input.cluster)
        restoreTexts(of: target, from: texts, in: &reverted.cluster, before: input)
        let resolved: ClusterRevision
        do {
            resolved = try await reverted.plan(readsLayers: false).revision
        } catch let error as UserFacingError where !error.isTransient {
            // The previous versions of the profiles may be gone.
            reverted.cluster.profiles = input.cluster.profiles
            reverted.cluster.variables = input.cluster.variables
            reverted.cluster.ownValues = input.cluster.ownValues
            resolved = try await reverted.plan(readsLayers: false).revision
        }
        if resolved.digest != target.digest {
            let digest = input.revisions.first { $0.name == update.toRevision }?.digest
            reverted.cluster.revert = Revert {
                $0.from = resolved.digest
                $0.to = target.digest
                guard digest != resolved.digest else { return }
                $0.update = digest
                $0.layers = resolved.layerNames(differingFrom: target)
            }
        }
        var plan = try await reverted.plan()
        if let loss = plan.plan.warnings.first(where: { $0.reason == .encryptionKeyDropped }) {
            throw UserFacingError(loss.message)
        }
        reverted.cluster.revertApproval = RevertApproval { $0.revision = plan.revision.name }
        plan.plan.isRevert = true
        plan.preflight = reverted.preflight(of: plan, now: now)
        return (reverted.cluster, plan)
    }

    /// Returns an update that may be in progress as if it had reached every host: it may, before the abort arrives.
    static func assumingAborted(_ update: ClusterUpdate, now: Timestamp) -> ClusterUpdate {
        guard update.mayBeUnderWay else { return update }
        var aborted = update
        aborted.phase = .aborted
        aborted.startedAt = update.startedAt ?? now
        aborted.layerRollout = LayerRolloutStatus()
        aborted.hostStatuses = update.plan.hosts.map { host in
            HostRolloutStatus {
                $0.name = host.name
                $0.phase = .done
            }
        }
        return aborted
    }

    /// Restores the cluster's own values, and keeps out what has been edited into its profiles since `target`.
    private static func restoreTexts(
        of target: ClusterRevision, from texts: [SpecRevision], in cluster: inout EdgeCluster, before input: PlanInput
    ) {
        guard let sources = target.sources else { return }
        func text(of source: String) -> JSONValue? { texts.first { $0.name == sources[source] }?.data }
        if let values = sources[""] == nil ? [:] : text(of: "") { cluster.ownValues = values }
        let kept = cluster.revertedEdits
        var edits: [RevertedEdit] = []
        for reference in cluster.profiles {
            guard let same = reference.profile(among: input.profiles), let spec = text(of: same.profileName) else {
                continue
            }
            var earlier = same
            earlier.spec = spec
            let newer = input.cluster.profiles.compactMap { $0.profile(among: input.profiles) }.filter {
                $0.profileName == same.profileName && $0.version != same.version
                    && [$0, same].newest(same.profileName) == $0
            }
            edits += ([same] + newer).compactMap {
                RevertedEdit(from: kept.undone(in: earlier), to: kept.undone(in: $0))
            }
        }
        let all = kept + edits.filter { $0.json.encoded.count <= editLimit && !kept.contains($0) }
        cluster.revertedEdits = Array(all.suffix(RevertedEdit.limit))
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

    /// Returns the cluster with what a revision records of its spec. Removed SSH keys stay removed.
    private static func restoring(_ target: ClusterRevision, in cluster: EdgeCluster) -> EdgeCluster {
        var restored = cluster
        restored.revert = nil
        restored.profiles = target.profiles.map { profile in
            ProfileReference {
                $0.name = profile.name
                $0.version = profile.version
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
}
