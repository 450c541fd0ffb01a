import ControlLoop
import CorbelAPI
import Distributions

/// Takes an etcd snapshot before an update that may change how objects are stored: to another Kubernetes minor
/// version, of the settings of etcd or the API server, or of a member's address.
struct UpdateEtcdSnapshot {
    let context: RolloutContext
    let hosts: [HostRollout]

    /// The number of failures after which another host takes over.
    private static let attemptsPerHost = 3

    private var name: String {
        let cluster = context.scope.name
        return ObjectName.snapshot("before-\(context.update.name.trimmingPrefix(cluster + "-"))", of: cluster)
    }

    private var isNeeded: Bool { changesMinorVersion || changesStorageSettings }

    /// Whether the settings differ from those that the whole cluster last ran, and no host has the new ones yet. So a
    /// revert waits for no snapshot, and neither does the rest of a repair.
    private var changesStorageSettings: Bool {
        let (target, controlPlane) = (context.target, hosts.filter { $0.machine.role == .controlPlane })
        guard let current: ClusterRevision = context.scope.find(context.scope.edgeCluster?.currentRevision ?? ""),
            controlPlane.allSatisfy({ !isAhead($0.machine, of: current) })
        else { return false }
        let paths = Distributions.named(target.distribution.rawValue)?.storageValues ?? []
        return paths.contains { current.kubernetesValues[path: $0] != target.kubernetesValues[path: $0] }
            || controlPlane.contains { current.settings.changesNodeAddresses(of: $0.host, in: target.settings) }
    }

    /// A host may also be behind: an update that changes only layers leaves it with the revision from before.
    private func isAhead(_ machine: HostMachine, of revision: ClusterRevision) -> Bool {
        guard let running = machine.running?.revision else { return false }
        return ObjectName.order(ofRevision: revision.name) < ObjectName.order(ofRevision: running)
    }

    /// Whether a control-plane host changes its minor version. This compares what the hosts run, not the revisions: an
    /// earlier update to the same version may have ended before its snapshot, or weeks ago.
    private var changesMinorVersion: Bool {
        guard let new = SemanticVersion(context.target.kubernetesVersion) else { return false }
        return hosts.contains { host in
            guard host.machine.role == .controlPlane,
                let old = SemanticVersion(host.machine.running?.kubernetesVersion ?? "")
            else { return false }
            return (old.major, old.minor) != (new.major, new.minor)
        }
    }

    /// Returns what the rollout waits for before any host goes down, or `nil` once the snapshot exists or if none
    /// is needed.
    func ensure(_ decision: inout Decision) -> Wait? {
        guard isNeeded else { return nil }
        let present: EtcdSnapshot? = context.scope.find(name)
        if present?.completedAt != nil { return nil }
        guard let present else { return create(on: candidates.first ?? members.first, &decision) }
        let hostName = present.hostName
        // Only an unavailable host is replaced here. An unhealthy member may still finish a running snapshot.
        let isReplaceable = !candidates.isEmpty && !available.contains { $0.host == hostName }
        guard !isReplaceable, let machine = context.scope.hostMachine(ofHost: hostName), machine.hasBootstrapped,
            !isLeaving(machine)
        else { return replace(present, on: hostName, &decision) }
        let retried = RetriedTask(name: "snapshot-\(present.uid)")
        let lastAttempt = retried.attempt(in: machine.task?.id ?? "")
        var id = retried.id(attempt: lastAttempt ?? 1)
        if let lastAttempt, let status = machine.currentTaskStatus, status.phase.isFinal {
            if status.phase == .done {
                // The host's next task replaces this status, so its result is kept in the EtcdSnapshot.
                complete(present, status.result, on: machine, &decision)
            } else if let backoff = RetriedTask.backoff(of: machine, after: lastAttempt, now: context.now) {
                decision.requeue(after: backoff)
                return failed(status, machine)
            } else if !candidates.isEmpty, !candidates.contains(where: { $0.host == hostName }) {
                // The member is still unhealthy, and others are not.
                return replace(present, on: hostName, &decision)
            } else if lastAttempt.isMultiple(of: Self.attemptsPerHost), let next = successor(of: hostName),
                retried.attempt(in: next.machine.task?.id ?? "") ?? 0 < lastAttempt
            {
                var moved = present
                moved.hostName = next.host
                decision.update(moved, from: present)
                return wait(on: next.machine.key, next.host)
            } else {
                id = retried.id(attempt: lastAttempt + 1)
            }
        }
        // This may replace a prepared update task, which the rollout assigns again afterwards.
        if machine.task?.id != id, machine.canTakeUpdateTask {
            var updated = machine
            let task = HostTask(
                id: id, type: .snapshotDatastore, epoch: context.scope.epoch,
                leaseTransitions: context.term.transitions,
                parameters: TaskParameters { $0.snapshot = present.name })
            updated.attempt(task, now: context.now)
            decision.update(updated, from: machine)
        }
        return wait(on: machine.key, hostName)
    }

    /// The hosts whose etcd members are healthy, as far as they have reported.
    private var members: [HostRollout] { hosts.filter(isHealthyMember) }

    /// The hosts that can run a task now: they have joined, are reachable, and are not in maintenance.
    private var available: [HostRollout] {
        hosts.filter { $0.machine.hasJoined && $0.absence == nil }
    }

    /// The available hosts with a healthy member.
    private var candidates: [HostRollout] { available.filter(isHealthyMember) }

    /// Returns the candidate after `host`, or `nil` if there is no other.
    private func successor(of host: String) -> HostRollout? {
        let names = candidates.map(\.host)
        let next = names.firstIndex(of: host).map { ($0 + 1) % names.count }
        return next.flatMap { names[$0] == host ? nil : candidates[$0] }
    }

    private func isHealthyMember(_ host: HostRollout) -> Bool {
        host.machine.role == .controlPlane && host.machine.datastoreMember?.isHealthy == true
            && host.host != context.scope.controlPlanePool?.witness
    }

    /// Deletes the EtcdSnapshot, so that the next pass creates it for another host.
    private func replace(_ present: EtcdSnapshot, on host: String, _ decision: inout Decision) -> Wait {
        decision.delete(present)
        return wait(on: present.key, host)
    }

    /// Whether the host is leaving the control plane, and may never respond.
    private func isLeaving(_ machine: HostMachine) -> Bool {
        let owner: Machine? = context.scope.find(machine.name)
        return machine.isDeleting || owner?.isDeleting ?? true
    }

    /// Records that the snapshot is complete, with what etcd reports about it. The host then makes the archive.
    private func complete(
        _ present: EtcdSnapshot, _ result: SnapshotResult?, on machine: HostMachine, _ decision: inout Decision
    ) {
        var completed = present
        completed.path = result?.path
        completed.etcdRevision = result?.revision
        completed.bytes = result?.bytes
        completed.completedAt = context.now
        if let cluster = context.scope.edgeCluster { completed.recordVersions(of: cluster, on: machine) }
        decision.updateStatus(completed, from: present)
    }

    private func create(on host: HostRollout?, _ decision: inout Decision) -> Wait {
        guard let host else {
            return Wait(
                .noHealthyDatastoreMember, "no etcd member is healthy enough for a snapshot", on: context.update.key,
                unblockedBy: "an etcd member becomes healthy")
        }
        var snapshot = EtcdSnapshot(namespace: context.scope.namespace, name: name)
        snapshot.labels = [WellKnown.clusterName: context.scope.name]
        snapshot.ownerReferences = [OwnerReference(to: context.update, isController: true)]
        snapshot.clusterName = context.scope.name
        snapshot.hostName = host.host
        snapshot.trigger = .update
        snapshot.reason = "before the update to \(context.target.name)"
        decision.create(snapshot)
        return wait(on: host.machine.key, host.host)
    }

    private func wait(on key: ObjectKey, _ host: String) -> Wait {
        Wait(
            .takingSnapshot, "an etcd snapshot is being taken on \(host) before the control plane changes",
            on: key,
            unblockedBy: "the agent of \(host) finishes its task SnapshotDatastore")
    }

    private func failed(_ status: HostTaskStatus, _ machine: HostMachine) -> Wait {
        Wait(
            .snapshotFailed, "the etcd snapshot on \(machine.hostName) failed: \(status.message)", on: machine.key,
            since: status.since,
            unblockedBy: "the snapshot succeeds; it is retried within \(RetriedTask.longestDelay.goNotation)")
    }
}
