public import ControlLoop
public import CorbelAPI

/// Turns the running revision and the accepted pools into a control plane, worker deployments and health checks.
///
/// Changes to pools take effect immediately. A new revision is adopted here only if it has the same content, or if the
/// cluster has no Machines yet. Every other change goes through a ClusterUpdate.
public struct TopologyReconciler: Reconciler {
    public let name = "topology"
    public var primary: GroupKind { Cluster.groupKind }
    public var predicate: ChangePredicate { .spec }

    public init() {}

    public var watches: [WatchedKind] {
        let owned = [EdgeControlPlane.groupKind, MachineDeployment.groupKind, MachineHealthCheck.groupKind]
        return [EdgeCluster.groupKind, ClusterRevision.groupKind].map {
            Watching.cluster(of: $0, wakes: Cluster.groupKind)
        } + owned.map { Watching.cluster(of: $0, .spec, wakes: Cluster.groupKind) } + [
            Watching.cluster(of: ClusterUpdate.self, wakes: Cluster.groupKind) { $0.isActive },
            Watching.cluster(of: Machine.groupKind, Watching.presence, wakes: Cluster.groupKind),
            Watching.everything(of: Node.groupKind, Self.abandonment, wakes: Cluster.groupKind),
        ]
    }

    /// Passes creations and deletions of Nodes, and changes to `Node.isAbandoned`.
    private static let abandonment = ChangePredicate.matching { change in
        guard let old = change.old, let new = change.new else { return true }
        return Node(old).isAbandoned != Node(new).isAbandoned
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let cluster: Cluster = snapshot.get(Cluster.self, namespace: key.namespace, name: key.name),
            !cluster.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard !scope.isPaused(cluster) else { return .done }
        var decision = Decision()
        if scope.edgeCluster?.annotation(Annotation.deleting) != nil {
            decision.delete(cluster)
            return decision.outcome
        }
        adoptEqualRevision(cluster, scope, &decision)
        guard let revision = scope.revision else {
            decision.wait(
                Wait(
                    .revisionMissing, "the cluster's revision is missing", on: cluster.key,
                    unblockedBy: "the ClusterRevision that \(Annotation.revision) names arrives"))
            return decision.outcome
        }
        let template = TopologyTemplate(cluster: cluster, revision: revision, scope: scope)
        for pool in scope.acceptedPools {
            let scale = PoolScale(pool, object: scope.scaledObject(of: pool))
            reportRefused(scale, of: pool, scope, &decision)
            switch pool.role {
            case .controlPlane:
                // The Cluster may be visible before the hub has recorded which hosts it has claimed for it.
                if scale.replicas > 0 {
                    ensure(template.controlPlane(pool, scale), scope.controlPlane, scale, scope, &decision)
                }
            case .worker:
                let present: MachineDeployment? = scope.find(ObjectName.pool(pool.name, of: scope.name))
                ensure(template.deployment(pool, scale), present, scale, scope, &decision)
            }
            if pool.replacesFailedHosts {
                let present: MachineHealthCheck? = scope.find(ObjectName.pool(pool.name, of: scope.name))
                ensure(template.healthCheck(pool), present, nil, scope, &decision)
            }
        }
        deleteLeftovers(scope, &decision)
        drainPendingResets(scope, &decision)
        return decision.outcome
    }

    /// Adopts the newest revision if it has the same content, or if the cluster has no machines yet: then there is
    /// nothing that an update could disrupt. A cluster that starts from a snapshot keeps the snapshot's revision.
    private func adoptEqualRevision(_ cluster: Cluster, _ scope: ClusterScope, _ decision: inout Decision) {
        guard let name = scope.edgeCluster?.pendingRestore?.firstRevision ?? scope.edgeCluster?.latestRevision,
            let desired: ClusterRevision = scope.find(name),
            cluster.annotation(Annotation.revision) != name, scope.activeUpdate == nil
        else { return }
        let hasSameContent = scope.revision?.digest == desired.digest
        guard hasSameContent || scope.machines.isEmpty else { return }
        var adopted = cluster
        adopted.annotations[Annotation.revision] = name
        decision.update(adopted, from: cluster)
    }

    private func reportRefused(_ scale: PoolScale, of pool: HostPool, _ scope: ClusterScope, _ decision: inout Decision)
    {
        guard let error = scale.validationError else { return }
        decision.wait(
            Wait(
                .scaleRefused,
                "the pool \(pool.name) keeps \(scale.activeReplicas) hosts "
                    + "and is not scaled to \(scale.replicas): \(error)",
                on: scope.scaledObject(of: pool)?.key,
                unblockedBy: "it is scaled to an allowed size (\(scale.bounds)), or the EdgeCluster's pool is changed"))
    }

    /// Creates the object if it is missing, and otherwise corrects the fields that this reconciler owns.
    private func ensure<Kind: TypedResource>(
        _ wanted: Kind, _ present: Kind?, _ scale: PoolScale?, _ scope: ClusterScope, _ decision: inout Decision
    ) {
        guard let present else {
            var created = wanted
            scale?.record(in: &created.annotations)
            return decision.create(created)
        }
        guard !present.isDeleting else { return }
        if scope.isForeign(present) {
            // The deletion of that object does not wake this reconciler.
            decision.requeue(after: .seconds(60))
            return decision.wait(nameTaken(by: present))
        }
        var merged = present
        for (key, value) in wanted.spec.objectValue ?? [:] { merged.json["spec", key] = value }
        for (key, value) in wanted.labels { merged.labels[key] = value }
        scale?.record(in: &merged.annotations)
        decision.update(merged, from: present)
    }

    private func nameTaken(by object: some Resource) -> Wait {
        let owner = object.label(WellKnown.clusterName) ?? ""
        return Wait(
            .poolNameTaken, "the \(object.kind) \(object.name) belongs to a pool of the cluster \(owner)",
            on: object.key, unblockedBy: "the cluster \(owner) moves to its site")
    }

    private func deleteLeftovers(_ scope: ClusterScope, _ decision: inout Decision) {
        // An empty list of pools means that the EdgeCluster is not known here, not that every pool is gone.
        guard !scope.pools.isEmpty else { return }
        let workers = Set(scope.pools.filter { $0.role == .worker }.map { ObjectName.pool($0.name, of: scope.name) })
        for deployment in scope.list(MachineDeployment.self) where !workers.contains(deployment.name) {
            decision.delete(deployment)
        }
        let checked = Set(scope.pools.filter(\.replacesFailedHosts).map { ObjectName.pool($0.name, of: scope.name) })
        for host in scope.edgeCluster?.resetCompleted ?? [] where scope.machine(ofHost: host) == nil {
            if let node = scope.node(ofHost: host) { decision.delete(node) }
        }
        // The Node watch may deliver a registration only after the host has left `resetCompleted`.
        for node in scope.snapshot.list(Node.self) where node.isAbandoned && scope.machine(ofHost: node.name) == nil {
            decision.delete(node)
        }
        for check in scope.list(MachineHealthCheck.self) where !checked.contains(check.name) { decision.delete(check) }
    }

    /// Drains hosts in `pendingReset` that have come back, before the hub resets them. Their Nodes register with a
    /// taint, so they run only pods that tolerate every taint.
    private func drainPendingResets(_ scope: ClusterScope, _ decision: inout Decision) {
        guard let edgeCluster = scope.edgeCluster else { return }
        for host in edgeCluster.pendingReset where edgeCluster.awaitsReset(host) && scope.machine(ofHost: host) == nil {
            guard let node = scope.node(ofHost: host) else { continue }
            let author = ObjectName.machine(host, of: scope.name)
            switch NodeDrain(of: node, in: scope.snapshot, author: author, awaitsTermination: false).advance(&decision)
            {
            case .drained: continue
            case .cordoning: break
            case .draining(let waits): decision.wait(waits)
            }
            // Pods do not wake this reconciler.
            decision.requeue(after: .seconds(20))
        }
    }
}
