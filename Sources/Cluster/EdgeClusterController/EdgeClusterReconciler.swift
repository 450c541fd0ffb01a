import APIMachinery
import ClusterControllers
public import ControlLoop
public import CorbelAPI
public import FleetRollouts
import HubSync
public import Revisions

/// Manages the life of a cluster at the hub: claims hosts, resolves profiles to revisions, turns differences into
/// updates and, while the hub owns the cluster, creates the top-level objects of Cluster API.
///
///     phase          until
///     Pending        the spec is valid, the control plane's hosts are claimed, a revision exists
///     Provisioning   the first control-plane host is available
///     Pivoting       the site owns the cluster
///     Provisioning   every host is ready
///     Running        an approved update starts
///     Updating       the update is final
///     Deleting       the site has released every host
public struct EdgeClusterReconciler: Reconciler {
    public let name = EdgeCluster.controllerName
    public var primary: GroupKind { EdgeCluster.groupKind }
    /// Only the status fields that the hub decides on wake the reconciler.
    public var predicate: ChangePredicate {
        let fields = EdgeCluster.fields
        let paths: [[String]] = [
            fields.currentRevision.path, fields.epoch.path, fields.datastoreLeader.path, fields.pendingReset.path,
            fields.members.path, fields.membersGeneration.path, fields.pivot.path, fields.owner.path,
            fields.claimedPools.path, fields.readyHosts.path, fields.scaledPools.path, fields.resetCompleted.path,
            // A report that arrives while the site counts as unreachable has to be marked as outdated, too.
            fields.reportedHealth.path, fields.restoredFrom.path, fields.instances.path, fields.revokedHosts.path,
            fields.renamedHosts.path, fields.shutdown.path,
        ]
        return .spec { cluster in paths.map { cluster.json[path: $0] } + [.bool(EdgeCluster(cluster).awaitsMembers)] }
    }

    /// A site reports far more than the reconciler reads, including the full text of its waits.
    public var predicateForOthers: ChangePredicate {
        .spec { object in
            let cluster = EdgeCluster(object)
            let compared = (cluster.status.objectValue ?? [:]).compactMapValues {
                Self.relayedKeys.contains($0) ? nil : $1
            }
            return [
                .object(compared), .array(cluster.hubWaits.map(\.json)), cluster.health?.level.encodedField,
                cluster.reportedHealth?.json, .bool(cluster.awaitsMembers),
            ]
        }
    }

    /// The status fields that ``predicateForOthers`` ignores, or compares only in part.
    private static let relayedKeys: Set<String> = {
        let fields = EdgeCluster.fields
        return [
            fields.certificates.key, fields.controlPlaneMembers.key, fields.health.key, fields.hostCount.key,
            fields.kubernetesVersion.key, fields.layers.key, fields.site.key, RecordedWait.statusField.key,
            fields.healthChecks.key, fields.memberDetails.key, fields.unavailableHosts.key, fields.disruptions.key,
        ]
    }()

    private let resolver: any RevisionResolver
    private let gate: ApprovalGate?
    private let readYAML: YAMLReader

    /// - Parameter gate: `nil` for a model without automatic approvals and quarantines.
    public init(resolver: any RevisionResolver, gate: ApprovalGate? = nil, readYAML: @escaping YAMLReader) {
        self.gate = gate
        self.resolver = resolver
        self.readYAML = readYAML
    }

    public var watches: [WatchedKind] {
        let own = [
            ClusterRevision.groupKind, Cluster.groupKind, HostCluster.groupKind, HostMachine.groupKind,
            Machine.groupKind,
        ]
        let updates = ChangePredicate.spec { object in
            let (update, fields) = (ClusterUpdate(object), ClusterUpdate.fields)
            let halt = update.condition(.halted).map { JSONValue.string($0.message) }
            let approval = update.condition(.approved).map { JSONValue.string($0.reason.rawValue) }
            // The progress of single hosts matters only while the update is not progressing.
            let hosts = update.phase == .progressing ? nil : update.json[path: fields.hostStatuses.path]
            return [update.json[path: fields.phase.path], approval, update.startedAt.encodedField, hosts, halt]
        }
        var sources = ClusterSources.watches
        if gate != nil { sources += [ClusterSources.quarantines, WatchedKind(reading: FleetRollout.groupKind)] }
        return sources + own.map { Watching.cluster(of: $0, wakes: EdgeCluster.groupKind) } + [
            Watching.cluster(of: ClusterUpdate.groupKind, updates, wakes: EdgeCluster.groupKind)
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let cluster: EdgeCluster = snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name) else {
            resolver.forget(key)
            return .done
        }
        var outcome = reconcile(cluster: cluster, in: snapshot, now: now)
        // The leader of a deleted or restored cluster needs its EdgeHost too.
        outcome.mutations += ProvisionedHosts.mutations(for: cluster, in: snapshot)
        return outcome
    }

    private func reconcile(cluster: EdgeCluster, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        if let move = cluster.move {
            return MovingCluster(
                cluster: cluster, move: move, snapshot: snapshot, resolver: resolver,
                settings: settings(of: cluster, in: snapshot), now: now
            ).outcome
        }
        if cluster.isRestored { return RestoredCluster(cluster, in: snapshot, now: now).outcome }
        if cluster.isDeleting { return EdgeClusterDeletion(cluster, in: snapshot, now: now).outcome }
        var decision = Decision()
        guard cluster.finalizers.contains(Finalizer.edgeCluster) else {
            var marked = cluster
            marked.finalizers.append(Finalizer.edgeCluster)
            decision.update(marked, from: cluster)
            return decision.outcome
        }
        // Updates resume together with their restored cluster.
        for update in snapshot.list(ClusterUpdate.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        where update.isRestored {
            decision.update(update.withoutRestoreAnnotations, from: update)
        }
        var status = EdgeClusterStatus(cluster, in: snapshot)
        if cluster.isPaused {
            status.pause(now: now)
        } else {
            advance(cluster, in: snapshot, status: &status, decision: &decision, now: now)
        }
        decision.wait(status.waits)
        let rejected = snapshot.waits.refusals(to: name, at: cluster.key)
        for write in rejected { status.wait(write.wait) }
        let written = status.written(now: now)
        decision.updateStatus(written, from: cluster)
        for event in UpdateEvents.events(from: cluster, to: written, status.updates) { decision.recordEvent(event) }
        // A rejected write ends the reconcile, so the status that reports it has to be written first.
        if !rejected.isEmpty { decision.bringForward(cluster) }
        // Not every change of the health that ends a blocker wakes this reconciler.
        if status.waits.contains(where: { $0.reason == .approvalBlocked }) { decision.requeue(after: .seconds(300)) }
        return decision.outcome
    }

    private func advance(
        _ cluster: EdgeCluster, in snapshot: Snapshot, status: inout EdgeClusterStatus, decision: inout Decision,
        now: Timestamp
    ) {
        status.unpause(now: now)
        let repair = SiteRepair(of: cluster, in: snapshot, now: now)
        if let wait = repair.advance(status.updates, &decision) { status.wait(wait) }
        let invalid =
            ClusterValidation.problems(of: cluster)
            + PoolValidation.problems(
                of: cluster.pools, accepted: cluster.acceptedPools, members: cluster.memberDetails)
        var claims = HostClaims(of: cluster, in: snapshot)
        claims.assignOverlayAddresses(of: cluster, in: snapshot)
        status.record(specProblems: invalid, now: now)
        guard invalid.isEmpty else { return }
        status.record(claims, now: now)
        for host in claims.toClaim { decision.claim(host, in: snapshot) }
        for host in claims.toRelease where !status.requestReset(host) { release(host, decision: &decision) }
        status.advance(PendingResets(of: cluster, in: snapshot), &decision)
        if let wait = bmcWait(of: cluster, in: snapshot) { status.wait(wait) }
        let userData = UserDataDocument(of: cluster, in: snapshot, readYAML)
        status.record(userData, now: now)
        userData.ensure(&decision)
        guard hasFirstRevision(cluster, in: snapshot, status: &status, decision: &decision),
            let (latest, target) = revision(
                for: cluster, in: snapshot, status: &status, decision: &decision, now: now)
        else { return }
        let scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        status.record(latest: latest)
        if !userData.blocksHosts {
            ClusterObjects(scope, latest: latest, claims: claims).ensure(status: &status, decision: &decision)
        }
        UpdateRequest(scope, latest: latest, target, resolver, gate)
            .ensure(status: &status, decision: &decision, now: now)
    }

    /// Returns the wait for the first BMC whose Secret is unusable, which would otherwise show only during fencing.
    private func bmcWait(of cluster: EdgeCluster, in snapshot: Snapshot) -> Wait? {
        for name in cluster.pools.flatMap({ $0.hosts + $0.spares }) {
            guard let host = snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name),
                host.consumerCluster == cluster.name, let bmc = host.bmc
            else { continue }
            let key = Secret.key(namespace: cluster.namespace, name: bmc.credentialsFrom?.name ?? "")
            guard let problem = bmc.problem(ofCredentials: snapshot[key].map { Secret($0) }) else { continue }
            return Wait(
                .secretMissing, "the site cannot use the BMC of \(name): \(problem)", on: key,
                unblockedBy: "the Secret \(key.name) has the keys username and password")
        }
        return nil
    }

    private func release(_ host: EdgeHost, decision: inout Decision) {
        var released = host
        released.consumerCluster = nil
        decision.update(released, from: host)
    }

    /// Returns `false` while a cluster that is being restored lacks the revision that it starts with, and creates that.
    private func hasFirstRevision(
        _ cluster: EdgeCluster, in snapshot: Snapshot, status: inout EdgeClusterStatus, decision: inout Decision
    ) -> Bool {
        if cluster.awaitsRestore {
            status.wait(
                Wait(
                    .restoreBlocked, "the cluster was created from a snapshot, and waits for its restore",
                    on: cluster.key,
                    unblockedBy: "`corbel cluster restore \(cluster.name) -n \(cluster.namespace)` has started it; "
                        + "without the annotation \(Annotation.awaitsRestore), it starts empty"))
            return false
        }
        guard let point = cluster.pendingRestore,
            snapshot[ClusterRevision.key(namespace: cluster.namespace, name: point.firstRevision)] == nil
        else { return true }
        guard let source = snapshot.get(ClusterRevision.self, namespace: cluster.namespace, name: point.revision) else {
            status.wait(
                Wait(
                    .restoreBlocked, "the revision \(point.revision) of the snapshot is missing", on: cluster.key,
                    unblockedBy: "the cluster is restored from another snapshot"))
            return false
        }
        var copy = source.copy(startingAt: point)
        copy.ownerReferences = [OwnerReference(to: cluster, isController: true)]
        decision.create(copy)
        status.recordResolving()
        return false
    }

    /// Returns the latest revision. If the profiles resolve to new content, creates a revision and returns `nil`.
    private func revision(
        for cluster: EdgeCluster, in snapshot: Snapshot, status: inout EdgeClusterStatus, decision: inout Decision,
        now: Timestamp
    ) -> (latest: ClusterRevision, target: UpdateRequest.TargetStatus)? {
        let history = RevisionHistory(of: cluster, in: snapshot)
        var input = history.input(of: cluster, in: snapshot)
        if let renewal = input.noteRenewals(at: now) { decision.requeue(after: min(renewal - now, .seconds(86_400))) }
        status.record(layersWithSecrets: history.layersWithSecrets)
        let settings = settings(of: cluster, in: snapshot)
        let resolution = history.completing(resolver.resolve(input), of: cluster, with: settings)
            .checkingEncryptionKeys(
                of: cluster, from: history.origins,
                secret: { snapshot.get(Secret.self, namespace: cluster.namespace, name: $0) }, readYAML: readYAML)
        switch resolution {
        case .pending:
            if cluster.observedGeneration < cluster.generation { resolver.expedite(cluster.key) }
            // A revision is announced together with its update, which takes a resolution.
            let announced = history.latest.flatMap { $0.name == cluster.latestRevision ? $0 : nil }
            status.recordPending(resolver.progress(of: cluster.key), hasRevision: announced != nil)
            return announced.map { ($0, .lastValid) }
        case .invalid(let problems):
            status.record(profileProblems: problems, now: now)
            return history.latest.map { ($0, targetStatus(of: $0, input, settings, problems)) }
        case .resolved(let resolved):
            status.record(warnings: resolved.warnings, now: now)
            if !resolved.isRevert {
                status.acceptPools(withoutValuesIn: ClusterRevision(json: ["spec": resolved.spec]))
            }
            LayerSecrets.ensure(resolved, of: cluster, in: snapshot, &decision)
            var next = ClusterRevision.next(for: resolved, of: cluster, after: history.latest)
            guard next.resourceVersion.isEmpty else { return (next, .desired(resolved)) }
            next.ownerReferences = [OwnerReference(to: cluster, isController: true)]
            history.recordOrigin(of: &next, cluster, in: snapshot)
            decision.create(next)
            status.recordResolving()
            return nil
        }
    }

    private func settings(of cluster: EdgeCluster, in snapshot: Snapshot) -> ResolvedSettings {
        ResolvedSettings(
            of: cluster, in: snapshot, fingerprintKey: resolver.fingerprintKey(of: cluster.namespace),
            readYAML: readYAML)
    }

    /// Returns the status of `latest` while the profiles are invalid. Resolving them as for a new cluster shows whether
    /// only the running revision rules `latest` out. Users can correct any other problem.
    private func targetStatus(
        of latest: ClusterRevision, _ input: ResolutionInput, _ settings: ResolvedSettings, _ problems: [ProfileProblem]
    ) -> UpdateRequest.TargetStatus {
        guard input.running != nil else { return .lastValid }
        var asNewCluster = input
        (asNewCluster.running, asNewCluster.newestKubernetes) = (nil, nil)
        guard case .resolved(let resolved) = settings.added(to: resolver.resolve(asNewCluster)),
            ClusterRevision.next(for: resolved, of: input.cluster, after: latest).name == latest.name
        else { return .lastValid }
        return .incompatible(problems: problems.map(\.description).joined(separator: "; "))
    }
}
