public import ControlLoop
public import CorbelAPI
import Disruption

/// Writes the fields of an EdgeCluster's status that the cluster's owner observes: health, hosts, versions, layers, and
/// the waits of all cluster controllers. The hub's reconcilers write the other fields.
public struct ClusterStatusReconciler: Reconciler {
    static let author = "owner"

    public let name = "cluster-status"
    public var primary: GroupKind { EdgeCluster.groupKind }
    /// Ignores the fields that only this reconciler writes.
    public var predicate: ChangePredicate {
        let fields = EdgeCluster.fields
        return .ignoring(status: [
            fields.certificates.key, fields.controlPlaneMembers.key, fields.datastoreLeader.key, fields.health.key,
            fields.hostCount.key, fields.kubernetesVersion.key, fields.layers.key, fields.members.key,
            fields.membersGeneration.key, fields.readyHosts.key, fields.scaledPools.key, fields.site.key,
            fields.healthChecks.key, fields.memberDetails.key, fields.unavailableHosts.key, fields.disruptions.key,
            RecordedWait.statusField.key,
        ])
    }
    public var batchPeriod: Duration { .seconds(1) }

    private let authors: [String]
    private let reportsLayers: Bool

    /// - Parameters:
    ///   - reconcilers: The reconcilers whose waits are reported, in the order of display.
    ///   - reportsLayers: Whether `LayerReconciler` runs too. If not, no layer is loaded or watched, which at the hub
    ///     would mean those of every cluster.
    public init(gathering reconcilers: [any Reconciler], reportsLayers: Bool) {
        authors = reconcilers.map(\.name)
        self.reportsLayers = reportsLayers
    }

    public var watches: [WatchedKind] {
        let own = [
            Cluster.groupKind, ClusterRevision.groupKind, EdgeControlPlane.groupKind, HostMachine.groupKind,
            MachineDeployment.groupKind,
        ]
        let read = [
            Watching.cluster(of: ClusterUpdate.self, wakes: EdgeCluster.groupKind) { update in
                [update.phase.rawValue, update.condition(.halted)?.message]
            },
            Watching.cluster(of: Machine.self, wakes: EdgeCluster.groupKind) { $0.isTrue(.ready) },
            WatchedKind(EtcdSnapshot.groupKind) { object, _ in
                [EdgeCluster.key(namespace: object.namespace, name: EtcdSnapshot(object).clusterName)]
            },
        ]
        let ofSite = [Node.groupKind, Pod.groupKind].map { Watching.everything(of: $0, wakes: EdgeCluster.groupKind) }
        return read + own.map { Watching.cluster(of: $0, wakes: EdgeCluster.groupKind) } + ofSite
    }

    public var watchedIndex: WatchedIndex? { reportsLayers ? LayerIndex.watched(wakes: primary) : nil }

    public func objectsToWake(forWaitsAt key: ObjectKey, in snapshot: Snapshot) -> [ObjectKey] {
        let names: [String?] = [key.name, snapshot[key]?.label(WellKnown.clusterName)]
        let owners = names.compactMap { $0 }.map { EdgeCluster.key(namespace: key.namespace, name: $0) }
            .filter { snapshot[$0] != nil }
        // An object that is gone no longer tells which cluster has shown its waits.
        return owners.isEmpty ? snapshot.list(primary).map(\.key) : owners
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let edgeCluster: EdgeCluster = snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name),
            !edgeCluster.isRestored
        else {
            return .done
        }
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        var decision = Decision()
        guard let cluster = scope.cluster else {
            // Without a Cluster, either the other side owns the cluster, or it has just been deleted here.
            if edgeCluster.annotation(Annotation.deleting) != nil {
                reportDeletion(of: edgeCluster, scope, &decision, now)
            }
            if scope.awaitsPivot, edgeCluster.isDeleting {
                // The EdgeCluster outlives the Cluster until its hosts are reset. Only the hub's waits still apply.
                var ended = edgeCluster
                ended.setWaits([], by: Self.author, now: now)
                decision.updateStatus(ended, from: edgeCluster)
            }
            return decision.outcome
        }
        // The Cluster is paused for the pivot, so the waits recorded here no longer apply.
        guard !cluster.isPaused else {
            var paused = edgeCluster
            if scope.awaitsPivot {
                paused.setWaits([], by: Self.author, now: now)
                // The membership is final for now, so the hub may release the hosts that never joined.
                writeMembers(scope.hostMachines, into: &paused)
            }
            decision.updateStatus(paused, from: edgeCluster)
            return decision.outcome
        }
        var status = edgeCluster
        writeCounts(scope, into: &status)
        let plan = reportsLayers && scope.hasWorkloadAPI ? scope.revision.map { LayerPlan(scope, $0, now: now) } : nil
        let health = ClusterHealth(scope, layers: plan?.layers ?? [], now: now)
        var deadlines = [edgeCluster.drillDeadline, edgeCluster.volumeReport.nextDeadline(after: now)]
        deadlines += [AwaitedSnapshot(scope)?.deadline] + UnschedulablePod.all(in: scope).map(\.deadline)
        for case let deadline? in deadlines where deadline > now { decision.requeue(after: deadline - now) }
        status.unavailableHosts = scope.machines.filter {
            scope.availability(of: MachineView($0, in: scope), now: now).countsAgainstUpdate
        }.map(\.hostName).sorted()
        status.health = health.status
        status.healthChecks = health.checks(after: edgeCluster.healthChecks, now: now)
        status.layers = plan.map { ($0.layers + $0.removed.filter { !$0.leftBehind.isEmpty }).map(Self.layerStatus) }
        if let site = SiteAddress(of: scope.hostMachines) { status.site = site }
        let waits = gatherWaits(scope)
        // A new leader knows the waits only once all its reconcilers have run. A gap would restart their deadlines.
        if let known = scope.snapshot.watchedSince.map({ $0 + .seconds(10) }), now < known, !status.waits.isEmpty {
            decision.requeue(after: known - now)
        } else {
            status.setWaits(waits, by: Self.author, now: now)
        }
        decision.wait(waits)
        decision.updateStatus(status, from: edgeCluster)
        return decision.outcome
    }

    private func writeMembers(_ hosts: [HostMachine], into status: inout EdgeCluster) {
        status.members = hosts.map(\.hostName).sorted()
        let controlPlane = hosts.filter { $0.role == .controlPlane }.map(\.hostName)
        // A host that was being replaced is in no pool, but may be the site's last leader. It needs to stay listed to
        // be allowed to report the deletion.
        let former = status.annotation(Annotation.deleting) == nil ? [] : status.controlPlaneMembers
        status.controlPlaneMembers = Set(controlPlane + former.filter(status.awaitsReset)).sorted()
        // `observedGeneration` is the generation of `status.pools`: the hub and the link write both together.
        status.membersGeneration = status.observedGeneration
    }

    private func writeCounts(_ scope: ClusterScope, into status: inout EdgeCluster) {
        let hosts = scope.hostMachines
        writeMembers(hosts, into: &status)
        let completed = Set(status.resetCompleted)
        let pendingReset = status.pendingReset.filter { host in
            // The host may have registered a Node again before its reset. It stays listed until that is deleted.
            !completed.contains(host) || scope.node(ofHost: host) != nil
        }
        if pendingReset != status.pendingReset { status.pendingReset = pendingReset }
        status.scaledPools = scope.acceptedPools.reduce(into: [:]) { counts, pool in
            let object = scope.scaledObject(of: pool)
            guard object?.annotation(Annotation.scaledTo) != nil else { return }
            counts[pool.name] = object.flatMap(PoolScale.activeReplicas)
        }
        status.hostCount = hosts.count
        if scope.namespace == ObjectName.reservedNamespace { status.siteNamespace = scope.namespace }
        status.memberDetails = scope.memberDetails
        status.disruptions = hosts.flatMap { $0.disruptions }.filter { $0.reason != .update && $0.reason != .removal }
        status.datastoreLeader = scope.datastoreLeader
        status.readyHosts = scope.machines.count { $0.isTrue(.ready) }
        status.certificates = hosts.compactMap(ExpiringCertificate.init(of:)).min {
            $0.expires < $1.expires
        }
        status.kubernetesVersion = scope.controlPlane?.runningVersion
    }

    /// Reports that the cluster is deleted: no waits remain, and the hub releases the hosts that are no longer members.
    private func reportDeletion(
        of edgeCluster: EdgeCluster, _ scope: ClusterScope, _ decision: inout Decision, _ now: Timestamp
    ) {
        var status = edgeCluster
        writeCounts(scope, into: &status)
        status.setWaits([], by: Self.author, now: now)
        decision.updateStatus(status, from: edgeCluster)
    }

    private static func layerStatus(of layer: LayerPlan.Layer) -> LayerStatus {
        let waits = layer.isRetired ? [] : layer.isRemoved ? [layer.removalWait] : layer.waits
        var status = LayerStatus()
        status.name = layer.name
        status.isReady = waits.isEmpty
        status.message = layer.isRetired ? "the layer has been removed" : waits.first?.message
        status.workloads = layer.objects.lazy.compactMap { $0.live.flatMap(workload) }.prefix(LayerStatus.listLimit)
            .map { $0 }
        status.leftBehind = layer.leftBehind.map(\.key.description)
        status.amended = layer.objects.filter { $0.origin == .amended }.prefix(LayerStatus.listLimit).map(
            \.key.description)
        status.unknownOrigin = layer.objects.filter { $0.origin == .unknown }.prefix(LayerStatus.listLimit).map(
            \.key.description)
        return status
    }

    private static func workload(_ object: Unstructured) -> LayerStatus.Workload? {
        let kind = object.groupKind
        guard kind.group == APIGroup.apps, ["Deployment", "StatefulSet", "DaemonSet"].contains(kind.kind) else {
            return nil
        }
        return LayerStatus.Workload {
            $0.kind = kind.kind
            $0.namespace = object.namespace
            $0.name = object.name
            $0.ready = (object.status["readyReplicas"] ?? object.status["numberReady"])?.intValue ?? 0
            $0.desired = (object.spec["replicas"] ?? object.status["desiredNumberScheduled"])?.intValue ?? 0
        }
    }

    private func gatherWaits(_ scope: ClusterScope) -> [Wait] {
        var seen: Set<Wait> = []
        let own = authors.flatMap(scope.snapshot.waits.of).filter { belongs($0.key, to: scope) }
        return own.flatMap(\.waits).filter { seen.insert($0).inserted }
    }

    private func belongs(_ key: ObjectKey, to scope: ClusterScope) -> Bool {
        guard key.namespace == scope.namespace, let object = scope.snapshot[key] else { return false }
        return key.name == scope.name || object.label(WellKnown.clusterName) == scope.name
    }
}
