import APIMachinery
public import ControlLoop
public import CorbelAPI
import Revisions

/// Scales the pools that have `autoscaling`, as a user would with `kubectl scale`. ``WorkerPoolPlan`` then adds and
/// drains the hosts.
///
/// It places the unschedulable pods on paper: on the nodes, on the hosts that are joining, and then on new hosts of the
/// first pool that suits them. So a pod that waits for something other than room adds no host.
public struct Autoscaler: Sendable {
    /// The kind of the volumes, which bind pods to their nodes.
    public static let volumeKind = GroupKind(APIGroup.core, "PersistentVolume")

    /// How long a host without a node counts as room for pods. It may be powered off.
    private static let joinTimeout = Duration.seconds(900)

    /// A node on paper.
    private struct Candidate: Sendable {
        var node: Node
        var pods: [Pod]

        func fits(_ pod: PodPlacement) -> Bool { pod.unschedulableReason(on: node, beside: pods) == nil }
    }

    /// The last node that each pool had, with the pods of DaemonSets. Only it tells how large a new host is.
    private var samples: [String: Candidate] = [:]
    private var unneeded = GracePeriods()
    private var absent = GracePeriods()

    public init() {}

    /// Whether a cluster needs a pass, if only to remove a wait.
    public static func applies(to cluster: EdgeCluster) -> Bool {
        let hasWait = cluster.waits.contains { $0.reason == .autoscalingLimited }
        return cluster.isAtSite && (hasWait || cluster.acceptedPools.contains { $0.autoscaling != nil })
    }

    /// - Parameter scope: The cluster with its MachineDeployments, Machines and updates, and the site's Nodes, Pods,
    ///   PodDisruptionBudgets and volumes.
    public mutating func plan(_ scope: ClusterScope, now: Timestamp, uptime: Duration) -> [Mutation] {
        unneeded.advance(to: uptime)
        absent.advance(to: uptime)
        guard let cluster = scope.edgeCluster, !scope.isPaused(cluster) else { return [] }
        let snapshot = scope.snapshot
        let site = SiteWorkloads(
            nodes: snapshot.list(Node.self).filter { !$0.isUnreachable }, pods: snapshot.list(Pod.self),
            budgets: snapshot.list(PodDisruptionBudget.self), volumes: snapshot.list(Self.volumeKind))
        var decision = Decision()
        let pools = scope.pools.filter { $0.autoscaling != nil }
        if let omission = site.omission, !pools.isEmpty {
            decision.wait(
                Wait(
                    .autoscalingLimited, "the site is not scaled automatically: \(omission)", on: cluster.key,
                    unblockedBy: "it has fewer pods, or its pools have no `autoscaling`"))
        } else {
            let needed = grow(pools, site, scope, &decision)
            if decision.isEmpty { shrink(pools, except: needed, site, scope, &decision) }
        }
        var status = cluster
        status.setWaits(decision.waits, by: "autoscaler", now: now)
        decision.updateStatus(status, from: cluster)
        return decision.mutations
    }

    // MARK: Growing

    /// Returns the hosts that unschedulable pods are waiting for.
    private mutating func grow(
        _ pools: [HostPool], _ site: SiteWorkloads, _ scope: ClusterScope, _ decision: inout Decision
    ) -> Set<String> {
        var nodes = candidates(of: pools, site, scope)
        let templates = pools.map { template(of: $0, among: site.nodes) }
        var counts = pools.map(\.replicas)
        let limits: [Int] = pools.map { min($0.maximum ?? Int.max, $0.hosts.count) }
        var (needed, full) = (Set<String>(), Set<Int>())
        for pod in scope.snapshot.list(Pod.self) where pod.needsNode {
            let placement = PodPlacement(of: pod)
            if let index = nodes.firstIndex(where: { $0.fits(placement) }) {
                nodes[index].pods.append(pod)
                needed.insert(nodes[index].node.name)
                continue
            }
            let suitable = pools.indices.filter { templates[$0].fits(placement) }
            guard let index = suitable.first(where: { counts[$0] < limits[$0] }) else {
                full.formUnion(suitable)
                continue
            }
            counts[index] += 1
            nodes.append(Candidate(node: templates[index].node, pods: templates[index].pods + [pod]))
        }
        for (pool, count) in zip(pools, counts) where count > pool.replicas { scale(pool, to: count, scope, &decision) }
        for index in full.sorted() {
            needed.formUnion(hosts(of: pools[index], scope))
            decision.wait(
                Wait(
                    .autoscalingLimited,
                    "pods cannot be scheduled, and the pool \(pools[index].name) is limited to \(limits[index]) hosts",
                    on: scope.scaledObject(of: pools[index])?.key,
                    unblockedBy: "the pool gets a higher maxReplicas or more hosts, or the pods request less"))
        }
        return needed
    }

    /// Returns the nodes, followed by the hosts that are still expected to join.
    private mutating func candidates(of pools: [HostPool], _ site: SiteWorkloads, _ scope: ClusterScope) -> [Candidate]
    {
        let placed = Dictionary(grouping: site.pods) { $0.nodeName ?? "" }
        var all = site.nodes.map { Candidate(node: $0, pods: placed[$0.name] ?? []) }
        samples = samples.filter { sample in pools.contains { $0.name == sample.key } }
        for pool in pools {
            let names = hosts(of: pool, scope)
            for index in all.indices where names.contains(all[index].node.name) {
                // A node gets some labels only after it has joined.
                all[index].node.labels.merge(pool.labels) { $1 }
                samples[pool.name] = Candidate(node: all[index].node, pods: all[index].pods.filter(\.isFromDaemonSet))
            }
            var joining = template(of: pool, among: site.nodes)
            for name in names where scope.node(ofHost: name) == nil {
                // No host joins during an update.
                if scope.updateOfHosts == nil, absent.observe(name, for: Self.joinTimeout) { continue }
                joining.node.name = name
                all.append(joining)
            }
        }
        return all
    }

    /// Returns a new host of a pool. Without a sample, it has room for everything, so an empty pool first gets one.
    private func template(of pool: HostPool, among nodes: [Node]) -> Candidate {
        var new = samples[pool.name] ?? Candidate(node: Node(name: ""), pods: [])
        for key in ["kubernetes.io/os", "kubernetes.io/arch"] where new.node.label(key) == nil {
            new.node.labels[key] = nodes.first?.label(key)
        }
        new.node.labels.merge(pool.labels) { $1 }
        new.node.labels["kubernetes.io/hostname"] = nil
        new.node.spec = ["taints": .array(pool.taints ?? [])]
        new.node.set(Condition(.ready, .isTrue, reason: .ready), now: Timestamp(seconds: 0))
        return new
    }

    // MARK: Shrinking

    /// Removes one node at a time in the whole cluster, because the pods of two may be counting on the same room.
    private mutating func shrink(
        _ pools: [HostPool], except needed: Set<String>, _ site: SiteWorkloads, _ scope: ClusterScope,
        _ decision: inout Decision
    ) {
        let isShrinking = pools.contains { scope.workers(ofPool: $0.name).count > $0.replicas }
        guard !isShrinking, scope.activeUpdate == nil else { return }
        let pinned = Set(scope.snapshot.list(Pod.self).filter(\.pinsNode).compactMap(\.nodeName))
        for pool in pools where pool.replicas > (pool.minimum ?? 0) {
            guard let last = hosts(of: pool, scope).last, let delay = pool.autoscaling?.scaleDownAfter,
                !needed.contains(last), !pinned.contains(last), scope.node(ofHost: last)?.isUnreachable != true,
                scope.edgeCluster?.hostsInMaintenance[last] == nil, site.canSpare(last),
                unneeded.observe(last, for: delay), let count = reducedCount(of: pool, keeping: needed, scope)
            else { continue }
            return scale(pool, to: count, scope, &decision)
        }
    }

    /// Returns the size of a pool without its last host, and without those directly before it that have not joined.
    /// Returns `nil` if another has not joined, because ``WorkerPoolPlan`` would keep the last host in its place.
    private func reducedCount(of pool: HostPool, keeping needed: Set<String>, _ scope: ClusterScope) -> Int? {
        var kept = hosts(of: pool, scope)
        let missing = Set(kept.filter { scope.node(ofHost: $0) == nil })
        guard let last = kept.popLast() else { return nil }
        while kept.count > (pool.minimum ?? 0), let host = kept.last, missing.contains(host), !needed.contains(host) {
            kept.removeLast()
        }
        return missing.contains(last) || missing.isDisjoint(with: kept) ? kept.count : nil
    }

    private func hosts(of pool: HostPool, _ scope: ClusterScope) -> [String] {
        let set: MachineSet? = scope.find(ObjectName.pool(pool.name, of: scope.name))
        return set.map { PoolMembership(pool, owner: $0, in: scope).hosts } ?? pool.activeHosts
    }

    private func scale(_ pool: HostPool, to count: Int, _ scope: ClusterScope, _ decision: inout Decision) {
        guard let stored: MachineDeployment = scope.find(ObjectName.pool(pool.name, of: scope.name)) else { return }
        var scaled = stored
        scaled.replicas = count
        decision.update(scaled, from: stored)
    }
}

extension Pod {
    /// Whether the scheduler has found no node for the pod, not even by preemption.
    var needsNode: Bool {
        guard nodeName == nil, !isDeleting, !isFromDaemonSet, status["nominatedNodeName"] == nil else { return false }
        return condition(ConditionType("PodScheduled"))?.reason.rawValue == "Unschedulable"
    }

    /// Whether the pod has the Cluster Autoscaler's annotation, or a constraint that ``PodPlacement`` does not check.
    fileprivate var pinsNode: Bool {
        guard !isFinished, !isFromDaemonSet else { return false }
        if let safe = annotation("cluster-autoscaler.kubernetes.io/safe-to-evict") { return safe == "false" }
        let spreads = spec["topologySpreadConstraints"]?.arrayValue ?? []
        return spec["affinity", "podAffinity", "requiredDuringSchedulingIgnoredDuringExecution"] != nil
            || spreads.contains { $0["whenUnsatisfiable"]?.stringValue == "DoNotSchedule" }
    }
}
