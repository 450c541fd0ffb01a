public import ControlLoop
public import CorbelAPI

/// Writes the fields of an EdgeCluster's status that belong to the plane that runs the cluster: health, hosts,
/// versions, layers, and everything that the cluster's objects wait for. The hub writes the other fields, and
/// neither touches the other's.
public struct ClusterStatusReconciler: Reconciler {
    static let author = "plane"

    public let name = "cluster-status"
    public var primary: GroupKind { EdgeCluster.groupKind }
    /// Ignores the fields that only this reconciler writes.
    public var predicate: ChangePredicate {
        .ignoring(status: [
            "certificates", "controlPlaneMembers", "etcdLeader", "health", "hosts", "kubernetesVersion", "layers",
            "members", "membersGeneration", "readyHosts", "scaledPools", "site", "waits",
        ])
    }
    public var batchPeriod: Duration { .seconds(1) }

    private let authors: [String]
    private let reportsLayers: Bool

    /// - Parameters:
    ///   - reconcilers: The reconcilers whose waits are reported, in the order of display.
    ///   - reportsLayers: Whether the plane installs layers. Otherwise it need not read what they consist of: at a
    ///     hub, that would be the ConfigMaps of every cluster.
    public init(gathering reconcilers: [any Reconciler], reportsLayers: Bool) {
        authors = reconcilers.map(\.name)
        self.reportsLayers = reportsLayers
    }

    public var watches: [WatchedKind] {
        let own = [
            Cluster.groupKind, ClusterRevision.groupKind, EdgeControlPlane.groupKind, HostMachine.groupKind,
            MachineDeployment.groupKind, Node.groupKind, Pod.groupKind,
        ]
        let read = [
            Watching.cluster(of: ClusterUpdate.self, wakes: EdgeCluster.groupKind) { update in
                [update.phase.rawValue, update.condition("Halted")?.message]
            },
            Watching.cluster(of: Machine.self, wakes: EdgeCluster.groupKind) { $0.isTrue("Ready") },
        ]
        let observed = reportsLayers ? LayerPlan.observedKinds : []
        return read + (own + observed).map { Watching.everything(of: $0, wakes: EdgeCluster.groupKind) }
    }

    public func objectsToWake(forWaitsAt key: ObjectKey, in snapshot: Snapshot) -> [ObjectKey] {
        snapshot.list(primary).map(\.key)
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
            // Without a Cluster, this plane does not run the cluster, unless the cluster has just been deleted here.
            if edgeCluster.annotation(Annotation.deleting) != nil { reportEnd(of: edgeCluster, scope, &decision, now) }
            if scope.plane == .hub, edgeCluster.isDeleting {
                // The EdgeCluster stays until its hosts have been reset, and only the hub waits for that.
                var ended = edgeCluster
                ended.setWaits([], by: Self.author, now: now)
                decision.updateStatus(ended, from: edgeCluster)
            }
            return decision.outcome
        }
        // A paused cluster is moving to another plane: the waits of this one no longer apply.
        guard !cluster.isPaused else {
            var rested = edgeCluster
            if scope.plane == .hub {
                rested.setWaits([], by: Self.author, now: now)
                // No more hosts become members now, and those that never did may be free.
                writeMembers(scope.hostMachines, into: &rested)
            }
            decision.updateStatus(rested, from: edgeCluster)
            return decision.outcome
        }
        var status = edgeCluster
        writeCounts(scope, into: &status)
        let plan = reportsLayers && scope.plane == .site ? scope.revision.map { LayerPlan(scope, $0, now: now) } : nil
        status.json["status", "health"] = ClusterHealth(scope, layers: plan?.layers ?? []).json
        status.json["status", "layers"] = plan.map { Self.json($0.layers) }
        if let site = SiteAddress(of: scope.hostMachines) { status.site = site }
        let waits = gatherWaits(scope)
        status.setWaits(waits, by: Self.author, now: now)
        decision.wait(waits)
        decision.updateStatus(status, from: edgeCluster)
        return decision.outcome
    }

    private func writeMembers(_ hosts: [HostMachine], into status: inout EdgeCluster) {
        status.members = hosts.map(\.hostName).sorted()
        let serving = hosts.filter { $0.role == .controlPlane }.map(\.hostName)
        // A host that was being replaced is in no pool, but may lead the site to its end, and has to report that.
        let ending = status.annotation(Annotation.deleting) == nil ? [] : status.controlPlaneMembers
        status.controlPlaneMembers = Set(serving + ending.filter(status.awaitsReset)).sorted()
        // The generation of `pools`: both arrive in one write, at a site too.
        status.membersGeneration = status.observedGeneration
    }

    private func writeCounts(_ scope: ClusterScope, into status: inout EdgeCluster) {
        let hosts = scope.hostMachines
        writeMembers(hosts, into: &status)
        let taken = Set(status.takenBack)
        let handedBack = status.handedBack.filter { host in
            // A host may have come up once more before it was taken back, and left its Node behind.
            !taken.contains(host) || scope.node(ofHost: host) != nil
        }
        if handedBack != status.handedBack { status.handedBack = handedBack }
        status.scaledPools = scope.acceptedPools.reduce(into: [:]) { counts, pool in
            let object = scope.scaledObject(of: pool)
            guard object?.annotation(Annotation.scaledTo) != nil else { return }
            counts[pool.name] = object.flatMap(PoolScale.serving)
        }
        status.json["status", "hosts"] = JSONValue(hosts.count)
        status.etcdLeader = hosts.first { EtcdMember(of: $0)?.isLeader == true }?.hostName
        status.json["status", "readyHosts"] = JSONValue(scope.machines.filter { $0.isTrue("Ready") }.count)
        status.certificates = hosts.compactMap(ExpiringCertificate.init(of:)).min {
            $0.first.expires < $1.first.expires
        }
        status.json["status", "kubernetesVersion"] = scope.controlPlane?.json["status", "version"]
    }

    /// Reports the end of the cluster: the hub releases hosts that are no longer members, and no waits remain.
    private func reportEnd(
        of edgeCluster: EdgeCluster, _ scope: ClusterScope, _ decision: inout Decision, _ now: Timestamp
    ) {
        var status = edgeCluster
        writeCounts(scope, into: &status)
        status.setWaits([], by: Self.author, now: now)
        decision.updateStatus(status, from: edgeCluster)
    }

    private static func json(_ layers: [LayerPlan.Layer]) -> JSONValue {
        let entries = layers.map { layer -> JSONValue in
            let waits = LayerPlan.waits(of: layer)
            var entry: JSONValue = ["name": .string(layer.name), "ready": JSONValue(waits.isEmpty)]
            if let wait = waits.first { entry["message"] = .string(wait.message) }
            if !layer.leftBehind.isEmpty { entry["leftBehind"] = JSONValue(layer.leftBehind.map(\.key.description)) }
            return entry
        }
        return .array(entries)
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
