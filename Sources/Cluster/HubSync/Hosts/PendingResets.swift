public import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Resets the hosts that a cluster's owner has released without a reset. Only the hub can reach a host that no longer
/// has a site.
///
/// A site cannot finish the reset of a host that counts as dead and may return, nor of a control-plane host of a
/// deleted cluster, whose API server goes down with it.
///
///     pendingReset   resetCompleted   the hub's HostMachine for the reset    next
///     has the host   -                any; the host is revoked or not ours   add to resetCompleted
///     has the host   -                none                                   create it with a Reset task
///     has the host   -                task in progress                       wait for the agent
///     has the host   -                task refused for its epoch             raise the task's epoch
///     has the host   -                task done, or refused because the      add to resetCompleted
///                                     host has joined another cluster
///     any            has the host     exists                                 delete it
///     has the host   has the host     none                                   the site deletes the Node and its entry
///     -              has the host     none                                   remove from resetCompleted
///
/// Until then, the host stays claimed and gets no Machine.
public struct PendingResets {
    private let cluster: EdgeCluster
    private let snapshot: Snapshot

    public init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        self.cluster = cluster
        self.snapshot = snapshot
    }

    /// Takes the next step for each host, updates `resetCompleted` in `status`, and returns the waits for hosts.
    public func advance(status: inout EdgeCluster, _ decision: inout Decision) -> [Wait] {
        var completed: [String] = []
        var waits: [Wait] = []
        let pendingReset = cluster.pendingReset
        let named = Set(pendingReset)
        for host in cluster.resetCompleted {
            // The site may drop the name first; the hub keeps its entry until the HostMachine is gone.
            let machine = resetMachine(for: host)
            if let machine { decision.delete(machine) }
            if machine != nil || named.contains(host) { completed.append(host) }
        }
        var seen = Set(completed)
        for host in pendingReset where seen.insert(host).inserted {
            if isUnclaimed(host) {
                completed.append(host)
                continue
            }
            guard let machine = resetMachine(for: host) else {
                decision.create(makeResetMachine(for: host))
                waits.append(wait(for: host, since: nil))
                continue
            }
            let status = machine.currentTaskStatus
            let isReset = status?.phase == .done || status?.reason == .belongsToAnotherCluster
            if isReset {
                completed.append(host)
            } else {
                raiseEpoch(of: machine, &decision)
                waits.append(wait(for: host, since: machine.creationTimestamp))
            }
        }
        if completed != cluster.resetCompleted { status.resetCompleted = completed }
        return waits
    }

    /// Raises the task's epoch above the one that the host has seen, perhaps from a hub that was restored earlier. The
    /// host reports that epoch itself, so it may be any number.
    private func raiseEpoch(of machine: HostMachine, _ decision: inout Decision) {
        guard machine.currentTaskStatus?.phase == .refused, var task = machine.task,
            let seen = machine.epoch, seen >= task.epoch, seen < Int32.max
        else { return }
        task.epoch = seen + 1
        var raised = machine
        raised.task = task
        decision.update(raised, from: machine)
    }

    /// Whether the host is deleted, revoked, or not this cluster's: a site's report has no effect on a host that is
    /// free or belongs to another cluster.
    private func isUnclaimed(_ name: String) -> Bool {
        guard let host = snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name) else { return true }
        return host.isRevoked || host.consumerCluster != cluster.name
    }

    /// Returns the HostMachine that resets a host. Names are ambiguous (host `2-a` of `shop`, host `a` of `shop-2`), so
    /// the HostMachine of another host is ignored.
    private func resetMachine(for host: String) -> HostMachine? {
        let found: HostMachine? = snapshot.get(
            HostMachine.self, namespace: cluster.namespace, name: ObjectName.reset(host, of: cluster.name))
        return found.flatMap { $0.clusterName == cluster.name && $0.hostName == host ? $0 : nil }
    }

    /// Returns a HostMachine without the cluster's label, so that no pivot moves it.
    private func makeResetMachine(for host: String) -> HostMachine {
        var machine = HostMachine(
            namespace: cluster.namespace, name: ObjectName.reset(host, of: cluster.name))
        machine.clusterName = cluster.name
        machine.hostName = host
        machine.role = .worker
        machine.providerID = "corbel://\(host)"
        // A force-detached site may still be alive. The higher epoch fences it off, and `forgetsSite` keeps the host
        // from joining it again after the reset.
        machine.task = HostTask(
            id: "reset-\(cluster.uid)", type: .reset, epoch: cluster.epoch + 1, leaseTransitions: 0,
            parameters: TaskParameters {
                $0.forgetsSite = true
                $0.cluster = cluster.name
                $0.restore = cluster.pendingRestore?.id
            })
        return machine
    }

    private func wait(for host: String, since: Timestamp?) -> Wait {
        Wait(
            .hostNotReset, "\(host) was released and has not reported its reset yet",
            on: EdgeHost.key(namespace: cluster.namespace, name: host), since: since,
            unblockedBy: "the agent of \(host) reaches the hub and finishes its task Reset, or the host is revoked")
    }
}
