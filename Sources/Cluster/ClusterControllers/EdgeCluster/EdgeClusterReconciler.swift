public import ControlLoop
public import CorbelAPI
public import Revisions

/// Manages the life of a cluster at the hub: claims hosts, resolves profiles to revisions, turns differences into
/// updates and, while the hub runs the cluster, creates the top-level objects of Cluster API.
///
///     phase          until
///     Pending        the spec is valid, the control plane's hosts are claimed, a revision exists
///     Provisioning   the first control-plane host serves
///     Pivoting       the site runs the cluster's objects
///     Provisioning   every host is ready
///     Running        an approved update begins        Updating: the update is final
///     Deleting       the site has released every host
public struct EdgeClusterReconciler: Reconciler {
    public let name = "edge-cluster"
    public var primary: GroupKind { EdgeCluster.groupKind }
    /// Most of a site's report is passed on unchanged.
    public var predicate: ChangePredicate {
        .intent { cluster in
            let status = cluster.json["status"]
            let fields = [
                "currentRevision", "epoch", "etcdLeader", "handedBack", "members", "membersGeneration", "pivot",
                "plane", "pools", "readyHosts", "scaledPools", "takenBack",
            ]
            // A late report has to be judged again: it is no more trustworthy than the one before.
            return fields.map { status?[$0] }
                + [status?["health", "reported"], .bool(EdgeCluster(cluster).awaitsMembers)]
        }
    }

    /// A site reports far more than is read here, including the full text of its waits.
    public var predicateForOthers: ChangePredicate {
        .intent { cluster in
            let status = cluster.json["status"]?.objectValue ?? [:]
            let health = status["health"]
            let ownWaits = (status["waits"]?.arrayValue ?? []).filter {
                $0["by"]?.stringValue == EdgeClusterStatus.author
            }
            let read = status.compactMapValues { Self.relayedFields.contains($0) ? nil : $1 }
            return [
                .object(read), .array(ownWaits), health?["level"], health?["reported"],
                .bool(EdgeCluster(cluster).awaitsMembers),
            ]
        }
    }

    /// Status fields that are not compared as a whole.
    private static let relayedFields: Set<String> = [
        "certificates", "controlPlaneMembers", "health", "hosts", "kubernetesVersion", "layers", "site", "waits",
    ]

    private let resolver: any RevisionResolver
    private let readYAML: YAMLReader

    public init(resolver: any RevisionResolver, readYAML: @escaping YAMLReader) {
        self.resolver = resolver
        self.readYAML = readYAML
    }

    public var watches: [WatchedKind] {
        let own = [
            ClusterRevision.groupKind, Cluster.groupKind, HostCluster.groupKind, HostMachine.groupKind,
            Machine.groupKind,
        ]
        let updates = ChangePredicate.intent { update in
            // The progress of single hosts matters only while the update is not progressing.
            let phase = update.json["status", "phase"]
            let isGoing = phase == .string(ClusterUpdate.Phase.progressing.rawValue)
            let halt = update.condition("Halted").map { JSONValue.string($0.message) }
            let approval = update.condition("Approved").map { JSONValue.string($0.reason) }
            let hosts = isGoing ? nil : update.json["status", "hosts"]
            return [phase, approval, update.json["status", "startedAt"], hosts, halt]
        }
        return ClusterSources.watches + own.map { Watching.cluster(of: $0, wakes: EdgeCluster.groupKind) } + [
            Watching.cluster(of: ClusterUpdate.groupKind, updates, wakes: EdgeCluster.groupKind)
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let cluster: EdgeCluster = snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name) else {
            return .done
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
        for update in snapshot.list(ClusterUpdate.self, namespace: cluster.namespace)
        where update.clusterName == cluster.name && update.isRestored {
            decision.update(update.released(), from: update)
        }
        var status = EdgeClusterStatus(cluster, in: snapshot)
        if cluster.isPaused {
            status.pause(now: now)
        } else {
            advance(cluster, in: snapshot, status: &status, decision: &decision, now: now)
        }
        decision.wait(status.waits)
        let refusals = snapshot.waits.refusals(to: name, at: key)
        for refusal in refusals { status.wait(refusal.wait) }
        let written = status.written(now: now)
        decision.updateStatus(written, from: cluster)
        for event in UpdateEvents.events(from: cluster, to: written, status.updates) { decision.announce(event) }
        // A refused write ends the pass, and the status has to show why.
        if !refusals.isEmpty { decision.bringForward(cluster) }
        return decision.outcome
    }

    private func advance(
        _ cluster: EdgeCluster, in snapshot: Snapshot, status: inout EdgeClusterStatus, decision: inout Decision,
        now: Timestamp
    ) {
        status.unpause(now: now)
        let invalid =
            ClusterValidation.problems(of: cluster)
            + PoolValidation.problems(of: cluster.pools, accepted: cluster.acceptedPools)
        let claims = HostClaims(of: cluster, in: snapshot)
        status.note(specProblems: invalid, now: now)
        guard invalid.isEmpty else { return }
        status.note(claims, now: now)
        for host in claims.toClaim { write(claim: host, in: snapshot, decision: &decision) }
        for host in claims.toRelease where !status.handBack(host) { release(host, decision: &decision) }
        status.takeBack(HandedBackHosts(of: cluster, in: snapshot), &decision)
        let userData = UserDataDocument(of: cluster, in: snapshot, readYAML)
        status.note(userData, now: now)
        userData.ensure(&decision)
        guard
            let (latest, standing) = revision(
                for: cluster, in: snapshot, status: &status, decision: &decision, now: now)
        else { return }
        let scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        status.note(latest: latest)
        if !userData.blocksHosts {
            ClusterObjects(scope, latest: latest, claims: claims).ensure(status: &status, decision: &decision)
        }
        UpdateRequest(scope, latest: latest, standing).ensure(status: &status, decision: &decision, now: now)
    }

    private func write(claim host: EdgeHost, in snapshot: Snapshot, decision: inout Decision) {
        guard let current = snapshot[host.key] else { return }
        decision.update(host, from: current)
    }

    private func release(_ host: EdgeHost, decision: inout Decision) {
        var released = host
        released.consumerCluster = nil
        decision.update(released, from: host)
    }

    /// Returns the newest revision. If the profiles resolve to something else, creates a revision and returns `nil`.
    private func revision(
        for cluster: EdgeCluster, in snapshot: Snapshot, status: inout EdgeClusterStatus, decision: inout Decision,
        now: Timestamp
    ) -> (latest: ClusterRevision, standing: UpdateRequest.Standing)? {
        let history = RevisionHistory(of: cluster, in: snapshot)
        let input = ResolutionInput(
            cluster: cluster, profiles: snapshot.list(ClusterProfile.self, namespace: cluster.namespace),
            packs: snapshot.list(Pack.self, namespace: cluster.namespace),
            secrets: Self.secrets(of: cluster, in: snapshot),
            running: history.running, newestKubernetes: history.newestKubernetes)
        switch resolver.resolve(input) {
        case .refused(let problems):
            status.note(profileProblems: problems, now: now)
            return history.latest.map { ($0, standing(of: $0, input, problems)) }
        case .resolved(let resolved):
            status.note(warnings: resolved.warnings, now: now)
            var next = ClusterRevision.next(for: resolved, of: cluster, after: history.latest)
            guard next.resourceVersion.isEmpty else { return (next, .wanted) }
            next.ownerReferences = [OwnerReference(to: cluster, isController: true)]
            decision.create(next)
            status.noteResolving()
            return nil
        }
    }

    /// Returns the standing of the latest revision when the profiles are refused. It is lost if the profiles still
    /// resolve to it and only what the cluster runs now rules it out. Any other mistake may be corrected, and the
    /// profiles then resolve to that revision again.
    private func standing(
        of latest: ClusterRevision, _ input: ResolutionInput, _ problems: [ProfileProblem]
    ) -> UpdateRequest.Standing {
        var unbound = input
        (unbound.running, unbound.newestKubernetes) = (nil, nil)
        guard case .resolved(let resolved) = resolver.resolve(unbound),
            ClusterRevision.next(for: resolved, of: input.cluster, after: latest).name == latest.name
        else { return .former }
        return .lost(problems.map(\.description).joined(separator: "; "))
    }

    private static func secrets(of cluster: EdgeCluster, in snapshot: Snapshot) -> [Secret] {
        cluster.variableSecretNames.compactMap {
            snapshot.get(Secret.self, namespace: cluster.namespace, name: $0)
        }
    }
}

/// The revisions that a cluster's intent has resolved to so far.
struct RevisionHistory {
    let latest: ClusterRevision?
    let running: ClusterRevision?
    /// The newest version on any host.
    let newestKubernetes: SemanticVersion?

    init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        let all = snapshot.list(ClusterRevision.self, namespace: cluster.namespace).filter {
            $0.clusterName == cluster.name
        }
        latest = all.max { $0.precedes($1) }
        running = all.first { $0.name == cluster.currentRevision }
        let updates = snapshot.list(ClusterUpdate.self, namespace: cluster.namespace).filter {
            $0.clusterName == cluster.name
        }
        newestKubernetes = UpdateOrigins(current: cluster.currentRevision, revisions: all, updates: updates)
            .newestKubernetes(on: RolloutHost.serving(cluster, in: cluster.acceptedPools))
    }
}
