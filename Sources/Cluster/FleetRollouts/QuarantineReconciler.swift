import ClusterControllers
public import ControlLoop
public import CorbelAPI
import Reports

/// Quarantines an OS image from which several hosts of a project have rolled back, and keeps the approved updates
/// that install it paused until it is released. It reads nothing of other projects.
public struct QuarantineReconciler: Reconciler {
    private typealias Rollback = (host: String, image: String, reporter: ObjectKey)

    /// One reconciler for the members of clusters, and one for free hosts.
    public static let all: [any Reconciler] = [
        QuarantineReconciler(primary: ClusterUpdate.groupKind), QuarantineReconciler(primary: EdgeHost.groupKind),
    ]

    /// How many clusters or free hosts must report a rollback. One may have bad hardware, or be compromised.
    private static let reporterThreshold = 2
    /// Marks an update that this reconciler has paused, and may therefore resume.
    static let pauseAnnotation = "corbel.dev/paused-by-quarantine"

    public let primary: GroupKind
    public var name: String { "\(primary.kind.lowercased())-quarantine" }
    public var predicate: ChangePredicate { .spec { [$0.status["phase"], $0.status["hosts"], $0.status["task"]] } }
    public var predicateForOthers: ChangePredicate { predicate }

    public var watches: [WatchedKind] {
        let primary = primary
        let quarantines = WatchedKind(ImageQuarantine.groupKind) { quarantine, snapshot in
            snapshot.list(primary, namespace: quarantine.namespace).map { $0.key }
        }
        // An update is named after its target revision.
        let revisions = WatchedKind(ClusterRevision.groupKind) { revision, _ in
            [ObjectKey(primary, namespace: revision.namespace, name: revision.name)]
        }
        let other = primary == EdgeHost.groupKind ? ClusterUpdate.groupKind : EdgeHost.groupKind
        return [quarantines, revisions, WatchedKind(reading: other)]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let object = snapshot[key] else { return .done }
        var decision = Decision()
        if primary == ClusterUpdate.groupKind, !object.isRestored {
            decision.update(held(ClusterUpdate(object), in: snapshot), from: object)
        }
        for image in Set(rollbacks(in: object, snapshot).map { $0.image }).sorted() {
            guard let quarantine = newQuarantine(of: image, in: key.namespace, snapshot) else { continue }
            decision.create(quarantine)
            let message = "\(quarantine.message); \(quarantine.remedy)"
            decision.recordEvent(EventDraft(about: object, .warning, reason: "ImageQuarantined", message: message))
        }
        return decision.outcome
    }

    /// Returns the update, paused or resumed as the quarantines require.
    private func held(_ stored: ClusterUpdate, in snapshot: Snapshot) -> ClusterUpdate {
        var update = stored
        guard !update.isFinal else { return update }
        if let quarantine = snapshot.quarantine(of: update) {
            guard update.mayBeUnderWay, !update.isPaused, !update.isAborted else { return update }
            update.isPaused = true
            update.annotations[Self.pauseAnnotation] = quarantine.name
        } else if update.annotation(Self.pauseAnnotation) != nil {
            update.isPaused = update.annotation(RolloutAction.holdAnnotation) != nil
            update.annotations[Self.pauseAnnotation] = nil
        }
        return update
    }

    /// Returns `nil` if too few hosts have failed, or if the image has a quarantine, even a released one.
    private func newQuarantine(of image: String, in namespace: String, _ snapshot: Snapshot) -> ImageQuarantine? {
        guard let digest = ImageDigest.of(reference: image),
            !snapshot.list(ImageQuarantine.self, namespace: namespace).contains(where: { $0.names(image) })
        else { return nil }
        let objects = [ClusterUpdate.groupKind, EdgeHost.groupKind].flatMap { snapshot.list($0, namespace: namespace) }
        let all: [Rollback] = objects.flatMap { rollbacks(in: $0, snapshot) }.filter { $0.image.hasSuffix(digest) }
        let hosts = Set(all.map { $0.host }).sorted()
        guard min(hosts.count, Set(all.map { $0.reporter }).count) >= Self.reporterThreshold else { return nil }
        var quarantine = ImageQuarantine(namespace: namespace, name: "image-\(digest.suffix(12))")
        quarantine.image = image
        quarantine.reason = "the hosts \(FleetRollout.excerpt(of: hosts)) have rolled back from it"
        return quarantine
    }

    /// Returns the rollbacks that an EdgeHost or a ClusterUpdate reports, except those that a cluster has caused.
    private func rollbacks(in object: Unstructured, _ snapshot: Snapshot) -> [Rollback] {
        if object.hasKind(EdgeHost.groupKind) {
            let host = EdgeHost(object)
            guard let status = host.taskStatus, status.phase == .reverted, status.cause == .host,
                let task = host.assignedTask, task.id == status.id, let image = task.target?.osImage
            else { return [] }
            return [(host: host.name, image: image, reporter: host.key)]
        }
        let update = ClusterUpdate(object)
        let failed = update.hostStatuses.filter { $0.phase == .reverted && $0.cause == .host }.map { $0.name }
        guard !failed.isEmpty,
            let target = snapshot.get(ClusterRevision.self, namespace: update.namespace, name: update.toRevision)
        else { return [] }
        let cluster = EdgeCluster.key(namespace: update.namespace, name: update.clusterName)
        return update.repavedHosts.filter { failed.contains($0) }.map { name in
            let host = snapshot.get(EdgeHost.self, namespace: update.namespace, name: name)
            let ofPool = target.forPool(update.plan.hosts.first { $0.name == name }?.poolID)
            let ownImage = host?.inventory.architecture == .arm64 ? ofPool.arm64OSImage : nil
            return (host: name, image: ownImage ?? ofPool.osImage, reporter: cluster)
        }
    }
}
