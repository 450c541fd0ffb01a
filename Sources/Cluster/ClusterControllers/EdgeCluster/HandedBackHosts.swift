import ControlLoop
import CorbelAPI

/// Hosts that the plane running a cluster has released without a reset. The hub resets them, because only the
/// hub can reach a host that no longer has a site.
///
/// A host is handed back if the site cannot complete its reset: it was given up as dead and may come back, or it
/// belongs to the control plane of a cluster that is being deleted, whose API server disappears with it.
///
///     site: handedBack   hub: HostMachine for the reset   hub: takenBack   next
///     names the host     any, and the host is revoked,       -                   takenBack names it: no reset needed
///                        of another cluster, or free
///     names the host     none                                -                   the hub tells the host to reset
///     names the host     its task is not done                -                   wait for the host's agent
///     names the host     refused as outdated                 -                   the same task with a later epoch
///     names the host     done, or refused by a host that     -                   takenBack names it
///                        serves another cluster
///     any                exists                              names it            the HostMachine is deleted
///     names the host     none                                names it            the site drops its Node, and the name
///     -                  none                                names it            the hub drops the name
///
/// Until then the host stays claimed, and no Machine is created for it.
struct HandedBackHosts {
    private let cluster: EdgeCluster
    private let snapshot: Snapshot

    init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        self.cluster = cluster
        self.snapshot = snapshot
    }

    /// Takes the next step for each host, at the hub. A host's HostMachine does not have the cluster's label, so
    /// that a pivot does not carry it along.
    func takeBack(into status: inout EdgeCluster, _ decision: inout Decision) -> [Wait] {
        var taken: [String] = []
        var waits: [Wait] = []
        let handedBack = cluster.handedBack
        let named = Set(handedBack)
        for host in cluster.takenBack {
            // The site may drop the name first; the hub keeps its own until the HostMachine is gone.
            if let machine = order(for: host) { decision.delete(machine) } else if !named.contains(host) { continue }
            taken.append(host)
        }
        var seen = Set(taken)
        for host in handedBack where seen.insert(host).inserted {
            if isUnclaimed(host) {
                taken.append(host)
                continue
            }
            guard let machine = order(for: host) else {
                decision.create(newOrder(for: host))
                waits.append(wait(for: host, since: nil))
                continue
            }
            let status = machine.currentTaskStatus
            let isReset = status?.phase == .done || status?.reason == HostTaskStatus.servesAnotherCluster
            if isReset {
                taken.append(host)
            } else {
                renew(machine, &decision)
                waits.append(wait(for: host, since: machine.creationTimestamp))
            }
        }
        if taken != cluster.takenBack { status.takenBack = taken }
        return waits
    }

    /// Gives the task an epoch that the host accepts, if it has seen a later one: from a hub that was restored
    /// before this one, for example. The host has written that epoch, which may be any number.
    private func renew(_ order: HostMachine, _ decision: inout Decision) {
        guard order.currentTaskStatus?.phase == .refused, var task = order.task,
            let seen = order.json["status", "epoch"]?.intValue, seen >= task.epoch, seen < Int32.max
        else { return }
        task.epoch = seen + 1
        var renewed = order
        renewed.task = task
        decision.update(renewed, from: order)
    }

    /// Whether the host is deleted, revoked, or not this cluster's: a site's report has no effect on a host that is
    /// free or serves another cluster.
    private func isUnclaimed(_ name: String) -> Bool {
        guard let host = snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: name) else { return true }
        return host.isRevoked || host.consumerCluster != cluster.name
    }

    /// Returns the HostMachine that tells a host to reset. The one for the host `2-a` of `shop` has the same name as
    /// that for `a` of `shop-2`, so another host's is ignored.
    private func order(for host: String) -> HostMachine? {
        let found: HostMachine? = snapshot.get(
            HostMachine.self, namespace: cluster.namespace, name: ObjectName.reset(host, of: cluster.name))
        return found.flatMap { $0.clusterName == cluster.name && $0.hostName == host ? $0 : nil }
    }

    private func newOrder(for host: String) -> HostMachine {
        var machine = HostMachine(
            namespace: cluster.namespace, name: ObjectName.reset(host, of: cluster.name))
        machine.clusterName = cluster.name
        machine.hostName = host
        machine.role = .worker
        machine.providerID = "corbel://\(host)"
        // An epoch that the site never had, so that the site can no longer interfere. After the reset, the host must
        // not even find it: a site that was given up may still be alive, and tell the host to join it.
        machine.task = HostTask(
            id: "reset-\(cluster.uid)", type: .reset, epoch: cluster.epoch + 1, leaseTransitions: 0,
            parameters: ["forgetsSite": "true", "cluster": cluster.name])
        return machine
    }

    private func wait(for host: String, since: Timestamp?) -> Wait {
        Wait(
            "HostNotReset", "the host \(host) was released and has not reported its reset yet",
            on: EdgeHost.key(namespace: cluster.namespace, name: host), since: since,
            unblockedBy: "the agent of \(host) reaches the hub and finishes its task Reset, or the host is revoked")
    }
}

extension EdgeCluster {
    /// The hosts that were released before they were reset, as the plane that runs the cluster reports.
    var handedBack: [String] {
        get { json["status", "handedBack"]?.stringList ?? [] }
        set { json["status", "handedBack"] = JSONValue(newValue) }
    }

    /// The hosts among them that the hub has had reset, or that need no reset.
    var takenBack: [String] {
        get { json["status", "takenBack"]?.stringList ?? [] }
        set { json["status", "takenBack"] = JSONValue(newValue) }
    }

    /// Whether a host has been handed back and has yet to be reset.
    func awaitsReset(_ host: String) -> Bool { handedBack.contains(host) && !takenBack.contains(host) }

    /// All hosts that have been handed back and have yet to be reset.
    var awaitingReset: Set<String> { Set(handedBack).subtracting(takenBack) }
}
