import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Writes the AlertLog of each cluster from its health and its updates. Runs at the hub, and sends nothing itself.
public struct AlertReconciler: Reconciler {
    public let name = "alerts"
    public var primary: GroupKind { EdgeCluster.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        let phase = ChangePredicate.spec { [$0.status["phase"], $0.status["attempt"]] }
        let updates = WatchedKind(ClusterUpdate.groupKind, predicate: phase) { update, _ in
            [EdgeCluster.key(namespace: update.namespace, name: ClusterUpdate(update).clusterName)]
        }
        let reachability = ChangePredicate.spec {
            [$0.condition(.reachable).map { JSONValue.string($0.status.rawValue) }]
        }
        let hosts = WatchedKind(EdgeHost.groupKind, predicate: reachability) { host, _ in
            EdgeHost(host).consumerCluster.map { [EdgeCluster.key(namespace: host.namespace, name: $0)] } ?? []
        }
        let logs = WatchedKind(AlertLog.groupKind, predicate: .spec) { log, _ in
            [EdgeCluster.key(namespace: log.namespace, name: log.name)]
        }
        let rollouts = WatchedKind(FleetRollout.groupKind, predicate: phase) { rollout, snapshot in
            FleetRollout(rollout).announcingCluster(in: snapshot).map { [$0] } ?? []
        }
        return [updates, hosts, logs, rollouts]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard key.name != AlertLog.projectName else { return .done }
        let stored = snapshot.get(AlertLog.self, namespace: key.namespace, name: key.name)
        guard let cluster = snapshot.get(EdgeCluster.self, namespace: key.namespace, name: key.name),
            !cluster.isDeleting, !cluster.isMoving || cluster.move?.phase == .leaving
        else {
            return stored.map { retire($0, now: now) } ?? .done
        }
        let empty = AlertLog(namespace: key.namespace, name: key.name)
        var recorder = AlertRecorder(stored ?? empty, now: now)
        recorder.record(ClusterProblems(of: cluster, in: snapshot, now: now), cluster.healthPolicy)
        let updates = Set(cluster.openUpdates).union(recorder.log.announcedUpdates.keys).sorted()
            .compactMap { snapshot.get(ClusterUpdate.self, namespace: key.namespace, name: $0) }
        let stopped = snapshot.list(FleetRollout.self, namespace: key.namespace).filter {
            ($0.phase == .halted || $0.phase == .paused) && $0.announcingCluster(in: snapshot) == key
        }
        recorder.record(updates.sorted { $0.order < $1.order }, open: cluster.openUpdates, stopped: stopped)

        var (log, decision) = (recorder.log, Decision())
        log.clusterLabels = cluster.labels
        if let stored {
            decision.updateStatus(log, from: stored)
        } else if !log.alerts.isEmpty || !log.announcedUpdates.isEmpty {
            decision.create(empty)
        }
        return Outcome(decision.mutations, requeueAfter: recorder.deadlines.min().map { $0 - now })
    }

    /// Resolves the alerts of a deleted cluster, and keeps its log for as long as that may be delivered.
    private func retire(_ stored: AlertLog, now: Timestamp) -> Outcome {
        var (recorder, decision) = (AlertRecorder(stored, now: now), Decision())
        recorder.resolveAll()
        guard let last = recorder.log.notifications.last?.time, now < last + AlertLog.deliveryPeriod else {
            decision.delete(stored)
            return decision.outcome
        }
        decision.updateStatus(recorder.log, from: stored)
        return Outcome(decision.mutations, requeueAfter: (last + AlertLog.deliveryPeriod) - now)
    }
}

extension FleetRollout {
    /// The cluster whose log has the rollout's events. With all of them, a receiver would get each event many times.
    fileprivate func announcingCluster(in snapshot: Snapshot) -> ObjectKey? {
        self.updates?.lazy.map { EdgeCluster.key(namespace: namespace, name: ObjectName.cluster(ofRevision: $0)) }
            .first { snapshot[$0]?.isDeleting == false }
    }
}
