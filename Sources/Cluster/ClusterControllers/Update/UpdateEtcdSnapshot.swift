import ControlLoop
import CorbelAPI

/// The etcd snapshot taken before a step that may change the storage format: another minor version of Kubernetes.
struct UpdateEtcdSnapshot {
    let context: RolloutContext
    let hosts: [HostRollout]

    /// After how many failures another host is asked.
    private static let attemptsOnOneHost = 3

    private var name: String { "\(context.update.name)-before" }

    /// Whether the update brings another minor version of Kubernetes to a control-plane host. What the hosts run
    /// decides: an earlier update to that version may have ended before it took a snapshot, or weeks ago.
    private var isNeeded: Bool {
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
        if present?.json["status", "completedAt"] != nil { return nil }
        guard let present else { return create(on: free.first ?? members.first, &decision) }
        let hostName = present.spec["hostName"]?.stringValue ?? ""
        // A member that seems unhealthy while it is being saved can still finish.
        let isReplaceable = !free.isEmpty && !available.contains { $0.host == hostName }
        guard !isReplaceable, let machine = context.scope.hostMachine(ofHost: hostName), machine.hasBootstrapped,
            !isLeaving(machine)
        else { return replace(present, on: hostName, &decision) }
        let saving = RetriedTask(name: "snapshot-\(present.uid)")
        let told = saving.attempt(in: machine.task?.id ?? "")
        var id = saving.id(attempt: told ?? 1)
        if let told, let status = machine.currentTaskStatus, status.phase.isFinal {
            if status.phase == .done {
                // The host's next task replaces this status, so its result is kept in the EtcdSnapshot.
                complete(present, status.result, &decision)
            } else if let rest = RetriedTask.rest(of: machine, after: told, now: context.now) {
                decision.requeue(after: rest)
                return failed(status, machine)
            } else if !free.isEmpty, !free.contains(where: { $0.host == hostName }) {
                // The member is still unhealthy, and others are not.
                return replace(present, on: hostName, &decision)
            } else if told.isMultiple(of: Self.attemptsOnOneHost), let next = successor(of: hostName),
                saving.attempt(in: next.machine.task?.id ?? "") ?? 0 < told
            {
                var moved = present
                moved.spec["hostName"] = .string(next.host)
                decision.update(moved, from: present)
                return wait(on: next.machine.key, next.host)
            } else {
                id = saving.id(attempt: told + 1)
            }
        }
        // The host may have prepared already, for this update before its window or for one that never began.
        if machine.task?.id != id, machine.canTakeUpdateTask {
            var told = machine
            let task = HostTask(
                id: id, type: .snapshotEtcd, epoch: context.scope.epoch, leaseTransitions: context.term.transitions,
                parameters: ["snapshot": present.name])
            told.attempt(task, now: context.now)
            decision.update(told, from: machine)
        }
        return wait(on: machine.key, hostName)
    }

    /// The hosts whose etcd members are healthy, as far as they have reported.
    private var members: [HostRollout] { hosts.filter(isHealthyMember) }

    /// The hosts that can carry out tasks now. One that is joining may fail to, and maintenance may last for weeks.
    private var available: [HostRollout] {
        hosts.filter { $0.machine.hasJoined && $0.maintenance == nil && $0.silence == nil }
    }

    /// Those of them that can take the snapshot.
    private var free: [HostRollout] { available.filter(isHealthyMember) }

    /// Returns the next host that can take the snapshot after one that has failed to.
    private func successor(of host: String) -> HostRollout? {
        let names = free.map(\.host)
        let next = names.firstIndex(of: host).map { ($0 + 1) % names.count }
        return next.flatMap { names[$0] == host ? nil : free[$0] }
    }

    private func isHealthyMember(_ host: HostRollout) -> Bool {
        host.machine.role == .controlPlane && EtcdMember(of: host.machine)?.isHealthy == true
    }

    /// Deletes the snapshot. Another member is asked once it is gone.
    private func replace(_ present: EtcdSnapshot, on host: String, _ decision: inout Decision) -> Wait {
        decision.delete(present)
        return wait(on: present.key, host)
    }

    /// Whether the host is leaving the control plane, and may never answer.
    private func isLeaving(_ machine: HostMachine) -> Bool {
        let owner: Machine? = context.scope.find(machine.name)
        return machine.isDeleting || owner?.isDeleting ?? true
    }

    /// Records that the snapshot is complete, with what etcd reports about it.
    private func complete(_ present: EtcdSnapshot, _ result: JSONValue?, _ decision: inout Decision) {
        var completed = present
        completed.json["status", "path"] = result?["path"]
        completed.json["status", "revision"] = result?["revision"]
        completed.json["status", "bytes"] = result?["totalSize"]
        completed.json["status", "completedAt"] = .string(context.now.rfc3339)
        decision.updateStatus(completed, from: present)
    }

    private func create(on host: HostRollout?, _ decision: inout Decision) -> Wait {
        guard let host else {
            return Wait(
                "NoHealthyEtcdMember", "no etcd member is healthy enough for a snapshot", on: context.update.key,
                unblockedBy: "an etcd member becomes healthy")
        }
        var snapshot = EtcdSnapshot(namespace: context.scope.namespace, name: name)
        snapshot.labels = [WellKnown.clusterName: context.scope.name]
        snapshot.ownerReferences = [OwnerReference(to: context.update, isController: true)]
        snapshot.spec = [
            "clusterName": .string(context.scope.name), "hostName": .string(host.host),
            "reason": .string("before the update to \(context.target.name)"),
        ]
        decision.create(snapshot)
        return wait(on: host.machine.key, host.host)
    }

    private func wait(on key: ObjectKey, _ host: String) -> Wait {
        Wait(
            "TakingSnapshot", "etcd is being saved on \(host) before the minor version of Kubernetes changes",
            on: key,
            unblockedBy: "the agent of \(host) finishes its task SnapshotEtcd")
    }

    private func failed(_ status: HostTaskStatus, _ machine: HostMachine) -> Wait {
        Wait(
            "SnapshotFailed", "the etcd snapshot on \(machine.hostName) failed: \(status.message)", on: machine.key,
            since: status.since,
            unblockedBy: "the snapshot succeeds; it is retried within \(RetriedTask.longestDelayInMinutes) minutes")
    }
}
