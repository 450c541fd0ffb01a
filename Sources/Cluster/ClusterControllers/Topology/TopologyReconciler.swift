public import ControlLoop
public import CorbelAPI

/// Turns the running revision and the accepted pools into a control plane, worker deployments and health checks.
///
/// Changes to pools take effect immediately. Changes to layers do not: the revision changes here only if the new one
/// has the same content, or before the cluster has machines; every other change goes through a ClusterUpdate.
public struct TopologyReconciler: Reconciler {
    public let name = "topology"
    public var primary: GroupKind { Cluster.groupKind }
    public var predicate: ChangePredicate { .intent }

    public init() {}

    public var watches: [WatchedKind] {
        let owned = [EdgeControlPlane.groupKind, MachineDeployment.groupKind, MachineHealthCheck.groupKind]
        return [EdgeCluster.groupKind, ClusterRevision.groupKind].map {
            Watching.cluster(of: $0, wakes: Cluster.groupKind)
        } + owned.map { Watching.cluster(of: $0, .intent, wakes: Cluster.groupKind) } + [
            Watching.cluster(of: ClusterUpdate.self, wakes: Cluster.groupKind) { $0.isUnderWay },
            Watching.cluster(of: Machine.groupKind, Watching.presence, wakes: Cluster.groupKind),
            Watching.everything(of: Node.groupKind, Self.abandonment, wakes: Cluster.groupKind),
        ]
    }

    /// Whether a node exists, and whether its host has left it without ever being admitted.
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
                    "RevisionMissing", "the cluster's revision is not in this plane", on: cluster.key,
                    unblockedBy: "the ClusterRevision that \(Annotation.revision) names arrives"))
            return decision.outcome
        }
        let template = TopologyTemplate(cluster: cluster, revision: revision, scope: scope)
        for pool in scope.acceptedPools {
            let scale = PoolScale(pool, object: scope.scaledObject(of: pool))
            tell(scale, of: pool, scope, &decision)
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
        drainHandedBack(scope, &decision)
        return decision.outcome
    }

    /// Adopts the newest revision if it has the same content, or if the cluster has no machines yet: then there is
    /// nothing that an update could disrupt.
    private func adoptEqualRevision(_ cluster: Cluster, _ scope: ClusterScope, _ decision: inout Decision) {
        guard let latestName = scope.edgeCluster?.latestRevision, let latest: ClusterRevision = scope.find(latestName),
            cluster.annotation(Annotation.revision) != latestName, scope.activeUpdate == nil
        else { return }
        let meansTheSame = scope.revision?.digest == latest.digest
        guard meansTheSame || scope.machines.isEmpty else { return }
        var adopted = cluster
        adopted.annotations[Annotation.revision] = latestName
        decision.update(adopted, from: cluster)
    }

    private func tell(_ scale: PoolScale, of pool: HostPool, _ scope: ClusterScope, _ decision: inout Decision) {
        guard let refusal = scale.refusal else { return }
        decision.wait(
            Wait(
                "ScaleRefused",
                "the pool \(pool.name) keeps \(scale.serving) hosts and is not scaled to \(scale.replicas): \(refusal)",
                on: scope.scaledObject(of: pool)?.key,
                unblockedBy: "it is scaled to an allowed size (\(scale.bounds)), or the EdgeCluster's pool is changed"))
    }

    /// Creates a missing object, and resets the fields that this reconciler owns.
    private func ensure<Kind: TypedResource>(
        _ wanted: Kind, _ present: Kind?, _ scale: PoolScale?, _ scope: ClusterScope, _ decision: inout Decision
    ) {
        guard let present else {
            var made = wanted
            scale?.record(in: &made.annotations)
            return decision.create(made)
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
            "PoolNameTaken", "the \(object.kind) \(object.name) belongs to a pool of the cluster \(owner)",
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
        for host in scope.edgeCluster?.takenBack ?? [] where scope.machine(ofHost: host) == nil {
            if let node = scope.node(ofHost: host) { decision.delete(node) }
        }
        // News of a node may come after that of its host's reset.
        for node in scope.snapshot.list(Node.self) where node.isAbandoned && scope.machine(ofHost: node.name) == nil {
            decision.delete(node)
        }
        for check in scope.list(MachineHealthCheck.self) where !checked.contains(check.name) { decision.delete(check) }
    }

    /// Drains hosts that were given up as dead and have come back: the hub resets them as soon as it can reach them.
    /// Their nodes register with a taint, so only pods have come that tolerate every taint.
    private func drainHandedBack(_ scope: ClusterScope, _ decision: inout Decision) {
        guard let edgeCluster = scope.edgeCluster else { return }
        for host in edgeCluster.handedBack where edgeCluster.awaitsReset(host) && scope.machine(ofHost: host) == nil {
            guard let node = scope.node(ofHost: host) else { continue }
            let author = ObjectName.machine(host, of: scope.name)
            switch NodeDrain(of: node, in: scope.snapshot, author: author, awaitsEnd: false).advance(&decision) {
            case .drained: continue
            case .cordoning: break
            case .draining(let waits): decision.wait(waits)
            }
            // Pods do not wake this reconciler.
            decision.requeue(after: .seconds(20))
        }
    }
}

extension Node {
    /// Whether the host has registered once more after it was given up, and has gone silent since: it has been reset.
    fileprivate var isAbandoned: Bool {
        let taints = spec["taints"]?.arrayValue ?? []
        return condition("Ready")?.status == .unknown
            && taints.contains { $0["key"] == .string(WellKnown.uninitializedNode) }
    }
}
