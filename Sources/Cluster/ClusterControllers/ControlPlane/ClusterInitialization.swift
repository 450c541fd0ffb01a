import ControlLoop
import CorbelAPI

/// Chooses the host that initialises a cluster: the first one of the pool that is available.
///
///     situation, first match                              step
///     a candidate that the pool no longer names           remove it
///     the hub was restored, or the site given up:
///     hosts that have left are still to be reset          wait for them: they may run the cluster
///     the same                                            make every host of the pool a candidate, and let them report
///                                                         for a minute: one may have initialised the cluster before
///     a candidate's agent has accepted its machine        admit it, and no other
///     no candidate, or the last one has been silent       make the next host of the pool a candidate
///     all are silent                                      wait for any of them
struct ClusterInitialization {
    /// How long a candidate may be silent before the next host is asked as well.
    private static let patience = Duration.seconds(60)

    private let membership: PoolMembership
    private let candidates: [MachineView]
    private let controlPlane: EdgeControlPlane
    private let scope: ClusterScope
    private let now: Timestamp

    init(
        _ membership: PoolMembership, _ candidates: [MachineView], _ controlPlane: EdgeControlPlane,
        _ scope: ClusterScope, now: Timestamp
    ) {
        self.scope = scope
        self.membership = membership
        self.candidates = candidates
        self.controlPlane = controlPlane
        self.now = now
    }

    var next: ControlPlanePlan.Step {
        let hosts = membership.hosts
        let unwanted = candidates.first { !hosts.contains($0.host) && !$0.machine.isDeleting }
        if let unwanted { return .remove(unwanted.machine) }
        let inOrder = hosts.compactMap { host in candidates.first { $0.host == host } }
        if abortion != nil, let host = scope.edgeCluster?.awaitingReset.min() { return .wait(resetWait(host)) }
        let next = hosts.first(where: scope.isFree)
        if abortion != nil, let next { return .create(host: next, .initialize) }
        let isDecided = abortion == nil || rest == nil || inOrder.allSatisfy { $0.hostMachine?.isProvisioned == true }
        if isDecided, let machine = inOrder.first(where: \.canBegin)?.hostMachine { return .admit(machine) }
        if let rest {
            return .wait(silence(of: inOrder), requeueAfter: next == nil && isDecided ? nil : rest)
        }
        if let next { return .create(host: next, .initialize) }
        return .wait(inOrder.isEmpty ? noHosts : silence(of: inOrder))
    }

    /// When a restore or the loss of the site aborted the pivot; now, if hosts have yet to see that.
    private var abortion: Timestamp? {
        guard let pivot = scope.edgeCluster.flatMap(PivotStatus.init(of:)), pivot.followsLoss else { return nil }
        return pivot.since ?? now
    }

    /// How much longer the candidates may be silent; `nil` if the next host is due. After an aborted pivot, they look
    /// for their machines here only once the site's copies have gone.
    private var rest: Duration? {
        guard !candidates.isEmpty else { return nil }
        let moments = candidates.map(\.machine.creationTimestamp) + [abortion]
        return moments.compactMap { $0?.rest(of: Self.patience, now: now) }.max()
    }

    /// Returns the wait for the first host that responds, or for the end of its maintenance if all of them do.
    private func silence(of candidates: [MachineView]) -> Wait {
        let silent = candidates.filter { $0.hostMachine?.isProvisioned != true }
        let resting = candidates.compactMap(\.hostMachine).compactMap(scope.maintenance).first
        if silent.isEmpty, let resting { return resting }
        let asked = silent.isEmpty ? candidates : silent
        let names = asked.map(\.host).joined(separator: ", ")
        return Wait(
            "NoHostHeard", "the cluster starts on the first host whose agent responds; asked so far: \(names)",
            on: asked.first?.machine.key ?? controlPlane.key,
            unblockedBy:
                "the agent of one of \(membership.hosts.joined(separator: ", ")) reaches this plane, which rejects "
                + "revoked hosts, or the pool \(membership.pool.name) names another host")
    }

    private func resetWait(_ host: String) -> Wait {
        Wait(
            "HostNotReset", "the cluster starts once \(host), which has left it, is reset",
            on: EdgeHost.key(namespace: scope.namespace, name: host),
            unblockedBy: "the agent of \(host) reaches the hub and finishes its task Reset, or the host is revoked")
    }

    private var noHosts: Wait {
        Wait(
            "NoHosts", "the control plane's pool \(membership.pool.name) has no host", on: controlPlane.key,
            unblockedBy:
                "the pool \(membership.pool.name) of the EdgeCluster names hosts that are registered and approved")
    }
}
