import ControlLoop
import CorbelAPI

/// Chooses the host that initialises a cluster: the first available host of the control plane's pool.
///
///     situation, first match                                  step
///     the infrastructure is not provisioned                   wait
///     the admitted host keeps failing, or is being deleted    let another host initialise the cluster
///     a host is admitted                                      wait for the pivot
///     the pool no longer names a candidate                    remove the candidate
///     the cluster is restored from a snapshot                 only the host that has prepared it is a candidate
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

    /// The next step towards a host that initialises the cluster; `nil` if there is such a host.
    var next: ControlPlanePlan.Step? {
        guard scope.cluster?.infrastructureProvisioned == true else { return .wait(infrastructureWait) }
        guard let first = candidates.first(where: \.hasStartedJoining) else { return choice }
        guard scope.awaitsPivot, !first.hasBootstrapped else { return nil }
        let hasSuccessor = candidates.contains(where: \.canStartJoining)
        if first.machine.isDeleting { return hasSuccessor ? .wait(pivotWait) : nil }
        guard membership.hosts.contains(first.host), first.keepsFailingToJoin(now: now),
            scope.edgeCluster?.pendingRestore == nil
        else { return nil }
        if hasSuccessor { return .remove(first.machine) }
        return nextCandidate.map { .create(host: $0, .initialize) } ?? first.blocker.map { .wait($0) }
    }

    /// The step while only the first host runs. If the pool no longer names that host, it is removed, but only while it
    /// has not bootstrapped: afterwards, it has the only etcd member.
    var untilPivot: ControlPlanePlan.Step {
        if !candidates.contains(where: \.hasBootstrapped), let unwanted { return .remove(unwanted.machine) }
        return .wait(candidates.compactMap(\.blocker).first { $0.reason == .hostBooting } ?? pivotWait)
    }

    /// The hub has only one machine created.
    private var nextCandidate: String? {
        membership.pool.isProvisioned && !candidates.isEmpty ? nil : hosts.first(where: scope.isFree)
    }

    /// The hosts that can start a cluster.
    private var hosts: [String] { membership.hosts.filter { $0 != membership.pool.witness } }

    private var unwanted: MachineView? {
        candidates.first { !membership.hosts.contains($0.host) && !$0.machine.isDeleting }
    }

    private var choice: ControlPlanePlan.Step {
        if let unwanted { return .remove(unwanted.machine) }
        if let point = scope.edgeCluster?.pendingRestore { return restoring(from: point) }
        let inOrder = hosts.compactMap { host in candidates.first { $0.host == host } }
        let expectsOrphans = orphansExpectedSince != nil
        if expectsOrphans, let host = scope.edgeCluster?.awaitingReset.min() { return .wait(resetWait(host)) }
        let next = nextCandidate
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

    private func restoring(from point: RestorePoint) -> ControlPlanePlan.Step {
        let host = scope.edgeCluster?.firstHost(ofRestoreOn: point.hostName) ?? point.hostName
        let candidate = candidates.first { $0.host == host }
        if candidate != nil, point.awaitsPreparation {
            let wait = Wait(
                .preparingRestore, "the new machine \(host) has not prepared the snapshot yet", on: controlPlane.key,
                unblockedBy: "it has; or, if the restore \(point.restoreName) has failed, another takes its place")
            return .wait(wait, requeueAfter: .seconds(5))
        }
        if let candidate, candidate.canStartJoining, let machine = candidate.hostMachine { return .admit(machine) }
        if membership.hosts.contains(host), scope.isFree(host) { return .create(host: host, .initialize) }
        return .wait(
            Wait(
                .restoringCluster, "the cluster can start only on \(host), which has prepared the snapshot",
                on: controlPlane.key,
                unblockedBy: "\(host) is in the pool \(membership.pool.name), is not in maintenance, and its agent "
                    + "responds; or the cluster is restored on another host"))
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

    private var infrastructureWait: Wait {
        Wait(
            .waitingForInfrastructure, "the HostCluster is not provisioned",
            on: HostCluster.key(namespace: scope.namespace, name: scope.name),
            unblockedBy: "the HostCluster reports status.initialization.provisioned")
    }

    private var pivotWait: Wait {
        Wait(
            .waitingForPivot, "the other hosts join after the pivot", on: scope.edgeCluster?.key,
            unblockedBy: "the pivot commits")
    }

    private var noHosts: Wait {
        Wait(
            .noHosts, "the control plane's pool \(membership.pool.name) has no host", on: controlPlane.key,
            unblockedBy:
                "the pool \(membership.pool.name) of the EdgeCluster names hosts that are registered and approved")
    }
}
