import ControlLoop
import CorbelAPI

/// Chooses the host that initialises a cluster: the first available host of the control plane's pool.
///
///     situation, first match                                  step
///     the pool no longer names a candidate                    remove the candidate
///     orphans are expected, and a removed host is not reset   wait: that host may still run the cluster
///     orphans are expected                                    make every host a candidate, and give each a minute to
///                                                             report that it has initialised the cluster before
///     a candidate's agent has accepted its HostMachine        admit that candidate, and no other
///     there is no candidate, or the last one is unreachable   make the next host a candidate
///     all hosts are unreachable                               wait for any of them
struct ClusterInitialization {
    /// How long a candidate may take to respond before the next host becomes a candidate too.
    private static let responseTimeout = Duration.seconds(60)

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
        let expectsOrphans = orphansExpectedSince != nil
        if expectsOrphans, let host = scope.edgeCluster?.awaitingReset.min() { return .wait(resetWait(host)) }
        let next = hosts.first(where: scope.isFree)
        if expectsOrphans, let next { return .create(host: next, .initialize) }
        let isDecided =
            !expectsOrphans || remainingTimeout == nil || inOrder.allSatisfy { $0.hostMachine?.isProvisioned == true }
        if isDecided, let machine = inOrder.first(where: \.canStartJoining)?.hostMachine { return .admit(machine) }
        if let remainingTimeout {
            return .wait(responseWait(of: inOrder), requeueAfter: next == nil && isDecided ? nil : remainingTimeout)
        }
        if let next { return .create(host: next, .initialize) }
        return .wait(inOrder.isEmpty ? noHosts : responseWait(of: inOrder))
    }

    private var orphansExpectedSince: Timestamp? { scope.orphansExpectedSince(now: now) }

    /// What remains of `responseTimeout`; `nil` if the next host is due. After an aborted pivot, the time counts from
    /// `orphansExpectedSince`, because agents look for their HostMachines here only once the site's copies are gone.
    private var remainingTimeout: Duration? {
        guard !candidates.isEmpty else { return nil }
        let starts = candidates.map(\.machine.creationTimestamp) + [orphansExpectedSince]
        return starts.compactMap { $0?.remaining(of: Self.responseTimeout, now: now) }.max()
    }

    /// Returns the wait for any candidate to respond or, if all have responded, for a maintenance to end.
    private func responseWait(of candidates: [MachineView]) -> Wait {
        let unresponsive = candidates.filter { $0.hostMachine?.isProvisioned != true }
        let maintenance = candidates.compactMap(\.hostMachine).compactMap(scope.maintenance).first
        if unresponsive.isEmpty, let maintenance { return maintenance }
        let awaited = unresponsive.isEmpty ? candidates : unresponsive
        let names = awaited.map(\.host).joined(separator: ", ")
        return Wait(
            .noReachableHost, "the cluster starts on the first host whose agent responds; candidates: \(names)",
            on: awaited.first?.machine.key ?? controlPlane.key,
            unblockedBy:
                "the agent of one of \(membership.hosts.joined(separator: ", ")) connects and is not revoked, "
                + "or the pool \(membership.pool.name) names another host")
    }

    private func resetWait(_ host: String) -> Wait {
        Wait(
            .hostNotReset, "the cluster starts once \(host), which has left it, is reset",
            on: EdgeHost.key(namespace: scope.namespace, name: host),
            unblockedBy: "the agent of \(host) reaches the hub and finishes its task Reset, or the host is revoked")
    }

    private var noHosts: Wait {
        Wait(
            .noHosts, "the control plane's pool \(membership.pool.name) has no host", on: controlPlane.key,
            unblockedBy:
                "the pool \(membership.pool.name) of the EdgeCluster names hosts that are registered and approved")
    }
}
