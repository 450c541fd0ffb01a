import ClusterControllers
import ControlLoop
import CorbelAPI
import FleetRollouts

/// Turns `spec.os` of an EdgeHost into a standalone task, and the host's reports into the condition `UpToDate`.
///
///     the host                                   task        UpToDate
///     has no spec.os                         none        absent
///     belongs to a cluster, and is no spare      none        absent: the cluster's profile sets its system
///     has not started on a quarantined image     none        False
///     has not finished the task                  assigned    Unknown, with the phase, or what it waits for
///     has finished it, and runs the image        assigned    True
///     has failed, or fallen back since           assigned    False, with the reason
///
/// A host runs a task once. It gets a new one when `spec.os` changes, and when a cluster releases it.
struct HostSystemReconciler: Reconciler {
    let name = "host-system"
    var primary: GroupKind { EdgeHost.groupKind }

    var watches: [WatchedKind] {
        let paths = [EdgeCluster.fields.members, EdgeCluster.fields.pendingReset, EdgeCluster.fields.resetCompleted]
            .map(\.path)
        let membership = ChangePredicate.spec { cluster in paths.map { cluster.json[path: $0] } }
        return [
            WatchedKind(EdgeCluster.groupKind, predicate: membership) { cluster, _ in
                EdgeCluster(cluster).listedHostKeys
            },
            WatchedKind(ImageQuarantine.groupKind) { quarantine, snapshot in
                snapshot.list(EdgeHost.self, namespace: quarantine.namespace).filter { $0.system != nil }.map(\.key)
            },
        ]
    }

    func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let stored = snapshot.get(EdgeHost.self, namespace: key.namespace, name: key.name),
            stored.system != nil || stored.assignedTask != nil || stored.condition(.upToDate) != nil
        else { return .done }
        // `SiteRepair` withdraws its task too, but not from a host that has left the control plane.
        if stored.assignedTask?.isRepair == true, stored.outage != nil { return .done }
        var host = stored
        if let system = host.system, isFree(host, in: snapshot) {
            let task = Self.task(for: system, of: host, now: now)
            var condition = Self.condition(of: host, task)
            if let quarantine = Self.quarantine(blocking: task, of: host, in: snapshot) {
                host.assignedTask = nil
                condition = Condition(
                    .upToDate, .isFalse, reason: ConditionReason(named: WaitReason.imageQuarantined),
                    message: "\(quarantine.message); \(quarantine.remedy)")
            } else {
                (host.assignedTask, host.observedRetries) = (task, system.retries)
            }
            condition.observedGeneration = host.generation
            host.set(condition, now: now)
        } else {
            (host.assignedTask, host.taskStatus) = (nil, nil)
            host.removeCondition(.upToDate)
        }
        var decision = Decision()
        decision.updateStatus(host, from: stored)
        return decision.outcome
    }

    private static func quarantine(
        blocking task: HostTask, of host: EdgeHost, in snapshot: Snapshot
    ) -> ImageQuarantine? {
        guard host.taskStatus?.id != task.id, let image = task.target?.osImage else { return nil }
        return snapshot.list(ImageQuarantine.self, namespace: host.namespace).first { $0.blocks(image) }
    }

    private func isFree(_ host: EdgeHost, in snapshot: Snapshot) -> Bool {
        guard let name = host.consumerCluster else { return true }
        return snapshot.get(EdgeCluster.self, namespace: host.namespace, name: name)?.holdsInReserve(host.name) ?? false
    }

    /// Returns the assigned task if it still matches `system`, or else a new one.
    private static func task(for system: HostSystem, of host: EdgeHost, now: Timestamp) -> HostTask {
        let image = system.image ?? ""
        let target = HostState(
            revision: "", osVersion: system.version, osImage: image, osDigest: ImageDigest.of(reference: image) ?? "",
            kubernetesVersion: "")
        let timeout = Duration.seconds(system.validateTimeout.components.seconds)
        if let task = host.assignedTask, task.target == target, task.validateTimeout == timeout,
            system.retries == host.observedRetries
        {
            return task
        }
        var parameters = TaskParameters()
        parameters.isStandalone = true
        parameters.retriesFailedImage = system.retries > host.observedRetries
        // The generation alone would repeat for a spare that returns to the reserve, and after a restore of the hub.
        return HostTask(
            id: "system-\(host.generation)-\(now.rfc3339)", type: .repave, target: target, epoch: 0,
            leaseTransitions: 0, validateTimeout: timeout, validateLimit: timeout, parameters: parameters)
    }

    private static func condition(of host: EdgeHost, _ task: HostTask) -> Condition {
        // A task that was dropped for maintenance starts again afterwards.
        let status = host.taskStatus.flatMap { $0.id == task.id && $0.reason != .superseded ? $0 : nil }
        guard let status else {
            let (reason, message) = wait(of: host)
            return Condition(.upToDate, .unknown, reason: reason, message: message)
        }
        if status.phase.isFailure {
            let reason = status.reason.map { ConditionReason(named: $0) } ?? .hostFailed
            return Condition(.upToDate, .isFalse, reason: reason, message: status.message)
        }
        guard status.phase == .done else {
            return Condition(.upToDate, .unknown, reason: ConditionReason(named: status.phase), message: status.message)
        }
        let booted = host.slots.flatMap { $0.booted == .b ? $0.b : $0.a }
        guard booted?.digest == task.target?.osDigest else {
            let message =
                "the OS image no longer boots, and the boot loader fell back to \(booted?.version ?? "another")"
            return Condition(.upToDate, .isFalse, reason: .notUpToDate, message: message)
        }
        return Condition(.upToDate, .isTrue, reason: .upToDate)
    }

    /// Returns why the host has not started its task.
    private static func wait(of host: EdgeHost) -> (ConditionReason, String) {
        if let hold = host.updateHold {
            return (ConditionReason(named: WaitReason.heldAtSite), hold.text(on: host.name))
        }
        return switch host.state {
        case .unapproved, .revoked:
            (ConditionReason(named: host.state), "the host starts once it is approved and not revoked")
        case .maintenance: (ConditionReason(named: host.state), "the host starts once its maintenance has ended")
        case .unregistered: (ConditionReason(named: host.state), "the host starts once it has registered")
        case .ready, .inUse:
            host.isTrue(.reachable)
                ? (.requested, "the host is about to start, unless it runs Kubernetes")
                : (.heartbeatMissing, "the host is unreachable, and starts when it reconnects")
        }
    }
}
