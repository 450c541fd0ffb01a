import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Writes the AlertLog of a project: one alert while its clusters run images with critical vulnerabilities that have a
/// fix, and an event for each new quarantine.
public struct ProjectAlertReconciler: Reconciler {
    /// Each pass reads the whole project, so the updates of single clusters do not start one.
    private static let interval = Duration.seconds(60)

    public let name = "project-alerts"
    public var primary: GroupKind { ScanReport.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        let read = [EdgeCluster.groupKind, ClusterRevision.groupKind].map { WatchedKind(reading: $0) }
        let logs = WatchedKind(AlertLog.groupKind, predicate: .spec) { log, _ in
            guard log.name == AlertLog.projectName else { return [] }
            return [ScanReport.key(namespace: log.namespace, name: ScanReport.objectName)]
        }
        let quarantines = WatchedKind(ImageQuarantine.groupKind, predicate: .spec) { quarantine, _ in
            [ScanReport.key(namespace: quarantine.namespace, name: ScanReport.objectName)]
        }
        return read + [logs, quarantines]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard key.name == ScanReport.objectName else { return .done }
        let images = snapshot.get(ScanReport.self, namespace: key.namespace, name: key.name)?.images ?? []
        let critical = [String: [String]](images.filter { !$0.critical.isEmpty }.map { ($0.name, $0.critical) }) { $1 }
        var affected: [String: Set<String>] = [:]
        for cluster in critical.isEmpty ? [] : snapshot.list(EdgeCluster.self, namespace: key.namespace) {
            let name = cluster.currentRevision ?? ""
            for image in snapshot.get(ClusterRevision.self, namespace: key.namespace, name: name)?.allImages ?? [] {
                for id in critical[image] ?? [] { affected[id, default: []].insert(cluster.name) }
            }
        }
        let quarantines = snapshot.list(ImageQuarantine.self, namespace: key.namespace).filter { !$0.isReleased }
        var decision = Decision()
        if let stored = snapshot.get(AlertLog.self, namespace: key.namespace, name: AlertLog.projectName) {
            var recorder = AlertRecorder(stored, now: now)
            recorder.record(vulnerabilities: affected)
            recorder.record(quarantines)
            decision.updateStatus(recorder.log, from: stored)
        } else if !affected.isEmpty || !quarantines.isEmpty {
            decision.create(AlertLog(namespace: key.namespace, name: AlertLog.projectName))
        }
        return Outcome(decision.mutations, requeueAfter: critical.isEmpty ? nil : Self.interval)
    }
}
